# Stop gracefully before removing the container, so that any AOF writes (for expired keys) are complete.
- name: Stop the temporary Redis
  ansible.builtin.command: docker stop --time 60 restored_{{ item }}
  loop: "{{ restore_region_private_nodes }}"
  register: __restore_region_stopped
  changed_when: true
  # 1: no such container.
  failed_when: __restore_region_stopped.rc | default(0) not in [0, 1]

- name: Remove its container
  ansible.builtin.command: docker rm --force restored_{{ item }}
  loop: "{{ restore_region_private_nodes }}"
  register: __restore_region_removed
  changed_when: true
  failed_when: __restore_region_removed.rc | default(0) not in [0, 1]
