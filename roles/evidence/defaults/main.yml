evidence_drills_allowed: false
evidence_reason: "{{ reason | default('') }}"
evidence_drill: "{{ drill | default(false) }}"
evidence_take_over_lock: "{{ take_over_lock | default('') }}"
evidence_confirmed: "{{ confirm | default('') }}"
evidence_run_directory: "{{ evidence_directory }}/{{ evidence_current_run.name | default('none') }}"
evidence_lock_file: /etc/holdfast/runbook.lock
evidence_lock_stale_seconds: 1800
evidence_metrics_hosts: []
evidence_metrics_directory: /var/lib/prometheus/node-exporter
evidence_addresses: []
evidence_records_hosts: []
evidence_records_directory: /var/lib/holdfast-records
evidence_operators_directory: "{{ baseline_operators_directory | default('') }}"
evidence_reinstated_tokens: "{{ reinstated_tokens | default([]) }}"
evidence_accept_stale_checkout: "{{ accept_stale_checkout | default(false) }}"
evidence_facts: {}
evidence_fault: {}
evidence_measured: {}
evidence_targets: {rto_seconds: 900, rpo_seconds: 300}
evidence_arguments: []
evidence_undo: []
evidence_allows_failover: false
evidence_pause_seconds: 0
evidence_deployment_yields: true
