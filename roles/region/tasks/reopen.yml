# Rollback of a failover that fenced this zone but promoted nothing. Needs the epoch of that fence. Safe to repeat.
- name: Start the app instances
  ansible.builtin.import_role:
    name: app
    tasks_from: start

- name: Roll back the fence
  run_once: true
  block:
    - name: Complete the fence so that it can be lifted everywhere
      holdfast_command:
        argv: "{{ __region_fence }}"
      register: __region_fenced
      # 3: some nodes were not reached. 6: refused, as when an earlier attempt has lifted the fence. Unfencing makes its
      # own checks.
      failed_when: __region_fenced.rc not in [0, 3, 6]

    - name: Lift the fence
      ansible.builtin.import_tasks: unfence.yml

- name: Start the edge
  ansible.builtin.import_role:
    name: edge
    tasks_from: unfence
