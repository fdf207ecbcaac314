# After a planned promotion, the fenced former primaries become replicas at once if they have written nothing since,
# which needs no full resync. `follow` resyncs the others and reports their errors, so Docker errors are tolerated here.
- name: Demote the old primaries that need no full resync
  ansible.builtin.command:
    argv:
      - docker
      - exec
      - "{{ item.name }}"
      - sh
      - -c
      - "{{ __redis_node_swap }}"
      - swap
      - "{{ __redis_node_namesakes[item.name].address }}"
      - "{{ __redis_node_namesakes[item.name].port }}"
      - "{{ redis_node_advertise_address or item.address }}"
      - "{{ item.port }}"
  loop: "{{ redis_node_nodes }}"
  loop_control:
    label: "{{ item.name }}"
  register: __redis_node_swapped
  changed_when: "'follows' in __redis_node_swapped.stdout_lines"
  failed_when: __redis_node_swapped.rc not in [0, 1, 126, 137]

# Persist this now, because the run may end before follow.yml. A node would then restart as a primary with the other
# region's data.
- name: Write the demoted nodes' replication configuration
  ansible.builtin.lineinfile:
    path: "/etc/holdfast/redis/{{ item.item.name }}/replication.conf"
    regexp: "^replicaof "
    line: "replicaof {{ redis_node_advertise_address or item.item.address }} {{ item.item.port }}"
  delegate_to: "{{ __redis_node_namesakes[item.item.name].host }}"
  loop: "{{ __redis_node_swapped.results | default([]) | select('changed') }}"
  loop_control:
    label: "{{ item.item.name }}"
  diff: false

- name: Write the demoted nodes' role files
  ansible.builtin.copy:
    content: "replica\n"
    dest: "/etc/holdfast/redis/{{ item.item.name }}/role"
    owner: "10002"
    group: "10002"
    mode: "0644"
  delegate_to: "{{ __redis_node_namesakes[item.item.name].host }}"
  loop: "{{ __redis_node_swapped.results | default([]) | select('changed') }}"
  loop_control:
    label: "{{ item.item.name }}"
