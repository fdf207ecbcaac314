- name: Renew the deployment lock, or stop for a failover or restore
  runbook_lock:
    path: "{{ __evidence_deployment_lock_file }}"
    rival: "{{ evidence_lock_file }}"
    state: renewed
    run: "{{ __evidence_deployment.name }}"
    stale_seconds: "{{ evidence_lock_stale_seconds | int }}"
  any_errors_fatal: true
  when: inventory_hostname in evidence_locked_hosts | default([])
