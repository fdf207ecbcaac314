# Starts the nodes and waits until they have loaded their data. Fails early if one is crash-looping.
- name: Start the nodes
  ansible.builtin.command: docker start {{ item }}
  loop: "{{ restore_nodes }}"
  changed_when: true

# Exit code 3: the container is crash-looping.
- name: Wait for the nodes to load their data
  ansible.builtin.shell:
    cmd: |
      docker exec {{ item | quote }} redis-cli -e ping && exit 0
      test -z "$(docker ps --all --quiet --filter status=restarting --filter 'name=^{{ item }}$')" && exit 1
      docker logs --tail 5 {{ item | quote }} >&2
      exit 3
  loop: "{{ restore_nodes }}"
  register: __restore_loaded
  changed_when: false
  failed_when: __restore_loaded.rc | default(0) != 0
  until: __restore_loaded.rc in [0, 3]
  retries: "{{ restore_start_timeout_seconds | int }}"
  delay: 1
  when: not ansible_check_mode
