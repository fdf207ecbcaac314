# Changes passwords without a restart: running nodes reload their ACLs and keep existing connections.
- name: Write the ACL files
  host_files:
    owner: root
    group: root
    files:
      - dest: "/etc/holdfast/redis/{{ item.name }}/users.acl"
        template: users.acl.j2
        owner: "10002"
        mode: "0400"
        secret: true
        loop: "{{ redis_node_nodes }}"

- name: Checksum the ACL files
  ansible.builtin.stat:
    path: "/etc/holdfast/redis/{{ item.name }}/users.acl"
  loop: "{{ redis_node_nodes }}"
  loop_control:
    label: "{{ item.name }}"
  register: __redis_node_users

- name: Read the checksums of the loaded ACLs
  ansible.builtin.command: cat /etc/holdfast/redis/{{ item.name }}/users.loaded
  loop: "{{ redis_node_nodes }}"
  loop_control:
    label: "{{ item.name }}"
  register: __redis_node_users_loaded
  changed_when: false
  failed_when: __redis_node_users_loaded.rc not in [0, 1]
  check_mode: false

# Always reload, in case the ACLs were edited at runtime. Do so before replacing the operator password that redis-cli
# reads. A later task retries with the new password, in case an earlier run was interrupted in between.
- name: Reload the ACLs on running nodes
  ansible.builtin.command:
    argv: [docker, exec, "{{ item }}", sh, -c, "{{ __redis_node_load_users }}"]
  loop: "{{ __redis_node_observed.nodes | selectattr('running') | map(attribute='name') }}"
  register: __redis_node_users_given
  changed_when: "'changed' in __redis_node_users_given.stdout_lines"
  failed_when: >-
    __redis_node_users_given.rc != 0 and 'WRONGPASS' not in __redis_node_users_given.stdout
    ~ __redis_node_users_given.stderr
  when: not ansible_check_mode

- name: Write the operator's password
  host_files:
    owner: root
    group: root
    files:
      - dest: "/etc/holdfast/redis/{{ item.name }}/secrets/operator_password"
        content: "{{ redis_node_operator_password }}"
        owner: "10002"
        mode: "0400"
        secret: true
        loop: "{{ redis_node_nodes }}"

- name: Reload the ACLs on nodes that accept only the new password
  ansible.builtin.command: docker exec {{ item.item }} redis-cli -e acl load
  loop: "{{ __redis_node_users_given.results | selectattr('rc', 'defined') | rejectattr('rc', 'eq', 0) }}"
  loop_control:
    label: "{{ item.item }}"
  changed_when: true

# Applies to the next connection; an established link stays up. -x reads stdin, because arguments are visible and would
# be split.
- name: Set the replication password on running nodes
  ansible.builtin.command:
    cmd: docker exec --interactive {{ item.0.name }} redis-cli -x config set masterauth
    stdin: "{{ redis_node_replica_password }}"
    stdin_add_newline: false
  loop: "{{ __redis_node_observed.nodes | zip(__redis_node_users.results, __redis_node_users_loaded.results) }}"
  loop_control:
    label: "{{ item.0.name }}"
  register: __redis_node_masterauth
  changed_when: true
  failed_when: __redis_node_masterauth.stdout is not defined  # the next task checks the reply, which no_log would hide
  no_log: true
  when: not ansible_check_mode and item.0.running and item.1.stat.checksum != item.2.stdout

- name: Report a node that rejected the replication password
  ansible.builtin.fail:
    msg: >-
      {{ __redis_node_refusals[0].item[0].name }} rejected the replication password: {{ (__redis_node_refusals[0].stdout
      ~ ' ' ~ __redis_node_refusals[0].stderr) | regex_replace(', with args.*') | split | join(' ') }}
  vars:
    __redis_node_refusals: >-
      {{ __redis_node_masterauth.results | selectattr('rc', 'defined') | rejectattr('stdout', 'search', '(?m)^OK$')
      | list }}
  when: __redis_node_refusals | length > 0

- name: Record the loaded ACLs
  host_files:
    owner: root
    group: root
    files:
      - dest: "/etc/holdfast/redis/{{ item.item.name }}/users.loaded"
        content: "{{ item.stat.checksum }}"
        mode: "0600"
        loop: "{{ __redis_node_users.results }}"
  when: not ansible_check_mode
