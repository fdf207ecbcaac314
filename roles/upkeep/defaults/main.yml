upkeep_host: "{{ host | default('') }}"
upkeep_only_here: []
upkeep_nodes: []
upkeep_region: ""
upkeep_urls: []
upkeep_zone: ""
upkeep_names_seconds: 10
upkeep_poweroff_seconds: 20
upkeep_ready_seconds: 120
upkeep_work: update
upkeep_reboot: "{{ reboot | default('') | string | lower }}"
upkeep_restart_command: ""
upkeep_boot_seconds: 900
upkeep_succeeded: false
upkeep_outages: []
upkeep_name_servers: []
upkeep_domain: ""
upkeep_witness_host: ""
