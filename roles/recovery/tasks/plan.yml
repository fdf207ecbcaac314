# On the operations host. Sets recovery_planned, or refuses. Changes nothing.
- name: Run preflight checks
  ansible.builtin.import_tasks: preflight.yml

- name: Read and check the backups
  recovery_survey:
    access: "{{ recovery_access }}"
    nodes: "{{ recovery_regions | recovery_nodes(recovery_without) }}"
    to: "{{ recovery_to }}"
  register: __recovery_found
  delegate_to: "{{ inventory_hostname if __recovery_is_local else 'localhost' }}"
  become: "{{ __recovery_is_local }}"
  when: not __recovery_progress.plan

- name: Choose the region, the nodes and the epoch
  ansible.builtin.set_fact:
    recovery_planned: >-
      {{ __recovery_progress.plan or __recovery_found.backups
      | recovery_plan(recovery_regions, recovery_to, recovery_without, __recovery_progress.region) }}

- name: Assert that the backups can be restored
  ansible.builtin.assert:
    that: recovery_planned.refusal == ''
    fail_msg: "{{ recovery_planned.refusal }}"
    quiet: true
