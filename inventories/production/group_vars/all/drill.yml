# The command that powers hosts off in drills with fault=power, such as a script for your BMCs or cloud API. It runs on
# the control machine with the host names as arguments. If it is empty, such drills are refused.
drill_power_off_command: ""

# The command that powers them on again, after a zone drill and when a region drill is rolled back. It must be harmless
# for a host that is already on.
drill_power_on_command: ""
