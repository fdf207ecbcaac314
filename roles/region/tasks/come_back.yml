# Starts a fenced, lost or isolated region, keeps it fenced, and exports its unreplicated writes.
- name: Fence the nodes before they become reachable
  ansible.builtin.import_tasks: fence.yml
  # a longer timeout: a host that has just started is busy, and the other region serves meanwhile
  vars:
    __region_fence_seconds: 120

- name: Start the region
  ansible.builtin.import_tasks: start.yml

- name: Export unreplicated writes
  ansible.builtin.import_tasks: export.yml

- name: Recover unreplicated writes
  when: region_replay == 'safe'
  block:
    - name: Replay writes whose keys have not changed since
      ansible.builtin.include_role:
        name: drill
        tasks_from: replay
  always:
    - name: Count the recovered writes
      ansible.builtin.import_tasks: count_unreplicated.yml
