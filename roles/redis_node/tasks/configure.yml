- name: Check whether the configuration directory exists
  ansible.builtin.stat:
    path: /etc/holdfast/redis
  register: __redis_node_directory

- name: Write the nodes' configuration
  host_files:
    owner: root
    group: root
    files:
      - dest: "/etc/holdfast/redis/{{ item.name }}/redis.conf"
        template: redis.conf.j2
        mode: "0644"
        loop: "{{ redis_node_nodes }}"
  when: not ansible_check_mode or __redis_node_directory.stat.exists

- name: Record the replication roles
  ansible.builtin.import_tasks: record.yml
  when: not ansible_check_mode or __redis_node_directory.stat.exists

- name: Configure ACL users
  ansible.builtin.import_tasks: users.yml
  when: not ansible_check_mode or __redis_node_directory.stat.exists

- name: Load a new certificate or CA on running nodes
  ansible.builtin.command:
    cmd: /usr/local/lib/holdfast/holdfast-certificates-load --restart redis_node
    removes: /usr/local/lib/holdfast/holdfast-certificates-load
  register: __redis_node_tls
  changed_when: "'Reloaded' in __redis_node_tls.stdout"
  when: not ansible_check_mode

# Changing limits in the Compose file would recreate the container. Keep the original ones there; limits.yml applies the
# current ones.
- name: Read the containers' original resource limits
  ansible.builtin.command: cat /opt/holdfast/redis_node.yaml
  register: __redis_node_compose
  changed_when: false
  failed_when: __redis_node_compose.rc not in [0, 1]
  check_mode: false

- name: Write the nodes' Compose file
  ansible.builtin.template:
    src: redis_node.yaml.j2
    dest: /opt/holdfast/redis_node.yaml
    owner: root
    group: root
    mode: "0644"
  when: not ansible_check_mode or __redis_node_directory.stat.exists
