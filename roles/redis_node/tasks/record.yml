# The files belong to the nodes' user, as which the failover agent and the switchover workers replace them.
- name: Write the role files
  ansible.builtin.copy:
    content: "{{ redis_node_roles[item.name] }}\n"
    dest: "/etc/holdfast/redis/{{ item.name }}/role"
    owner: "10002"
    group: "10002"
    mode: "0644"
  loop: "{{ redis_node_nodes }}"
  loop_control:
    label: "{{ item.name }}: {{ redis_node_roles[item.name] }}"

- name: Write the replication configuration
  ansible.builtin.template:
    src: replication.conf.j2
    dest: "/etc/holdfast/redis/{{ item.name }}/replication.conf"
    owner: "10002"
    group: "10002"
    mode: "0400"
  loop: "{{ redis_node_nodes }}"
  loop_control:
    label: "{{ item.name }}"
  diff: false
  no_log: true
