# Rollback of a failover that fenced this zone but promoted nothing. Needs the epoch of that fence.
- name: Start the app instances
  ansible.builtin.import_role: {name: app, tasks_from: start}

- name: Roll back the fence
  run_once: true
  block:
    - name: Complete the fence so that it can be lifted everywhere
      ansible.builtin.import_tasks: fence.yml

    - name: Lift the fence
      ansible.builtin.import_tasks: unfence.yml

- name: Start the edge
  ansible.builtin.import_role: {name: edge, tasks_from: unfence}
