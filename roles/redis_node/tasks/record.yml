# The files belong to the nodes' user, as which the failover agent and the switchover workers replace them.
- name: Write the role files and the replication configuration
  host_files:
    owner: "10002"
    group: "10002"
    files:
      - dest: "/etc/holdfast/redis/{{ item.name }}/role"
        content: "{{ redis_node_roles[item.name] }}\n"
        mode: "0644"
        loop: "{{ redis_node_nodes }}"
      - dest: "/etc/holdfast/redis/{{ item.name }}/replication.conf"
        template: replication.conf.j2
        mode: "0400"
        secret: true
        loop: "{{ redis_node_nodes }}"
