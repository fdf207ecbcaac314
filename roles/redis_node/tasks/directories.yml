- name: Find the nodes without data
  redis_node_data:
    names: "{{ redis_node_nodes | map(attribute='name') }}"
    data_directory: "{{ redis_node_data_directory }}"
    configuration_directory: /etc/holdfast/redis
  register: __redis_node_data

# A node that has run on this host is recorded outside its data directory. If the record is there and the data is
# not, something is wrong (a disk not mounted, a directory removed), and a node that starts empty would forget
# acknowledged writes. So this fails instead of recreating the directory, and the operator decides.
- name: Assert that the nodes' data is still present
  assert_all:
    checks:
      - that: item in [redis_node_replace_lost] | flatten | map('split', ',') | flatten
        fail_msg: >-
          {{ item }} has run on {{ inventory_hostname }} before, but {{ redis_node_data_directory }}/{{ item }}
          has no append-only file. Mount or restore the directory. If the data is permanently lost, rerun with
          -e '{"redis_node_replace_lost": ["{{ item }}"]}'.
        loop: "{{ __redis_node_data.lost }}"

# Backups and the backup server also live here. Created implicitly with the node's mode, the directory would lock them
# out.
- name: Make the parent of the data directory traversable
  ansible.builtin.file:
    path: "{{ redis_node_data_directory | dirname }}"
    state: directory
    mode: a+x

- name: Create the nodes' directories, and the marker files of new nodes
  host_files:
    owner: "10002"
    group: root
    files:
      - directory: "{{ redis_node_data_directory }}/{{ item.name }}"
        mode: "0700"
        loop: "{{ redis_node_nodes }}"
      - directory: "/etc/holdfast/redis/{{ item.name }}"
        owner: "{{ '10002' if redis_node_has_agent | bool else 'root' }}"
        mode: "0755"
        loop: "{{ redis_node_nodes }}"
      - directory: "/etc/holdfast/redis/{{ item.name }}/tls"
        owner: root
        mode: "0755"
        loop: "{{ redis_node_nodes }}"
      - directory: "/etc/holdfast/redis/{{ item.name }}/secrets"
        mode: "0500"
        loop: "{{ redis_node_nodes }}"
      - dest: "{{ redis_node_data_directory }}/{{ item }}/.node-new"
        content: ""
        mode: "0600"
        loop: "{{ __redis_node_data.empty }}"
      - dest: "{{ redis_node_data_directory }}/{{ item }}/.node-id"
        content: "{{ item }}\n"
        mode: "0600"
        loop: "{{ __redis_node_data.empty }}"
      - dest: "/etc/holdfast/redis/{{ item }}/recorded"
        content: "This node has had data on this host.\n"
        mode: "0600"
        loop: "{{ __redis_node_data.empty }}"
