# Before a failover fences this zone: registers how to reopen it if the run stops before the promotion.
- name: Check whether the edge is running
  ansible.builtin.command: docker ps --quiet --filter name=^edge$ --filter status=running
  register: __region_open
  changed_when: false
  check_mode: false

- name: Register the rollback of the fence
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        undo:
          - role: region
            tasks_from: reopen
            vars:
              region_epoch: "{{ region_epoch | int }}"
              region_reason: "{{ region_reason }}"
  when: __region_open.stdout != '' and not ansible_check_mode
