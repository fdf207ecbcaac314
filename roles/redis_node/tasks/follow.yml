# Makes this host's nodes replicas of the same-named nodes in the other region. Their data is REPLACED: export
# unreplicated writes first.
- name: Check that the other region's nodes are primaries
  ansible.builtin.command: >-
    docker exec {{ item.name }} redis-cli -h {{ __redis_node_namesakes[item.name].address }}
    -p {{ __redis_node_namesakes[item.name].port }} --raw role
  loop: "{{ redis_node_nodes }}"
  loop_control:
    label: "{{ item.name }}"
  register: __redis_node_remote_roles
  changed_when: false
  failed_when: (__redis_node_remote_roles.stdout_lines | default([]) + ['']) | first != 'master'

- name: Set the replication role to replica
  ansible.builtin.set_fact:
    redis_node_roles: "{{ dict(redis_node_nodes | map(attribute='name') | product(['replica'])) }}"

- name: Persist the role before changing it
  ansible.builtin.import_tasks: record.yml

# One node at a time across all hosts: a full resync loads its primary, and the active region needs a quorum of unloaded
# nodes. Wait for the AOF rewrite too: until it ends, a power failure brings back the old data, and it uses disk and CPU
# that a failover needs.
- name: Start replication and wait for the sync and AOF rewrite
  ansible.builtin.command:
    argv:
      - docker
      - exec
      - "{{ item.1.name }}"
      - sh
      - -c
      - "{{ __redis_node_follow }}"
      - follow
      - "{{ __redis_node_namesakes[item.1.name].address }}"
      - "{{ __redis_node_namesakes[item.1.name].port }}"
      - "{{ redis_node_sync_timeout_seconds | int }}"
  loop: "{{ __redis_node_play_nodes }}"
  loop_control:
    label: "{{ item.0.key }}: {{ item.1.name }}"
    break_when: __redis_node_followed is failed
  register: __redis_node_followed
  delegate_to: "{{ item.0.key }}"
  run_once: true
  changed_when: true
