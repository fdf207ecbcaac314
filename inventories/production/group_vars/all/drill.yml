# A token with the role write and rate_limit unlimited. Keep the file: runbooks use it for their client checks, also outside drills.
drill_authorization_file: "{{ production_state_dir }}/tokens/runbooks"

# The command that powers hosts off in drills with fault=power, such as a script for your BMCs or cloud API. It runs on the control machine with the host
# names as arguments. If it is empty, such drills are refused.
drill_power_off_command: ""
