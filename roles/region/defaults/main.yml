region_epoch: 0
region_reason: ""
region_without: "{{ without | default([]) | node_names(region_nodes | default([])) }}"
region_accept_unreached: false
region_rpo_seconds: 300
region_accept_data_loss_seconds: "{{ accept_data_loss | default(0) | duration_seconds }}"
region_planned: false
region_replay: "{{ replay | default('') }}"
region_other_nodes: "{{ redis_node_other_region | default([]) }}"
region_face: "{{ face | default('') }}"
region_key: "{{ key | default('') }}"
region_login_host: "{{ host | default('') }}"
region_changes_nodes: false
region_claims: false
region_takeover_seconds: 90
region_probe_timeout_seconds: 5
region_probe_hosts: "{{ evidence_records_hosts | default([]) }}"
region_advertise_address: "{{ redis_node_advertise_address | default('') }}"
