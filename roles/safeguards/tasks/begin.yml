- name: Record the step on the host, unless the region epoch has changed
  rollout_step:
    name: "{{ safeguards_step }}"
    state: begun
    nodes: "{{ __safeguards_nodes }}"
    epoch: "{{ __safeguards_epoch }}"
    passed: "{{ safeguards_checks.passed }}"
    connections: "{{ safeguards_connections }}"
  any_errors_fatal: true
