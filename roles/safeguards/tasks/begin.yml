- name: Renew the deployment lock
  ansible.builtin.import_role:
    name: evidence
    tasks_from: renew_deployment
    rolespec_validate: false

- name: Record the step on the host, unless the region epoch has changed
  rollout_step:
    name: "{{ safeguards_step }}"
    state: begun
    nodes: "{{ __safeguards_nodes }}"
    epoch: "{{ __safeguards_epoch }}"
    passed: "{{ safeguards_checks.passed }}"
  any_errors_fatal: true
