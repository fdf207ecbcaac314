drill_fault: none
drill_power_off_command: ""
drill_hosts: []
drill_resolvers: []
drill_credentials: [token, ca]
drill_credentials_required: true
drill_writes_per_second: 50
drill_reads_per_second: 10
drill_seconds: 600
drill_replay_file: ""
drill_replay_urls: "{{ drill_urls }}"
drill_extracts_directory: ""
drill_face: cp
drill_region: ""
drill_epoch: 0
drill_zones: []
drill_changed: []
drill_judge_seconds: 10
drill_edge_addresses: []
drill_edge_port: 5001
drill_route_required: none
