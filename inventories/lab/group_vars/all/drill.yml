drill_authorization_file: "{{ lab_state_dir }}/tokens/write"
drill_resolvers: ["{{ lab_address_prefix }}.15", "{{ lab_address_prefix }}.14"]
# A lab host is a container, so killing it simulates a power loss.
drill_power_off_command: docker kill
