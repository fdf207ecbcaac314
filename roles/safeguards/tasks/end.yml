- name: Find out whether the step changed the zone
  rollout_step:
    name: "{{ safeguards_step }}"
    state: applied
    nodes: "{{ __safeguards_nodes }}"
    epoch: "{{ __safeguards_epoch }}"
  register: __safeguards_applied
  any_errors_fatal: true

- name: Verify the step
  ansible.builtin.include_tasks: verify.yml
  when: __safeguards_applied.due
