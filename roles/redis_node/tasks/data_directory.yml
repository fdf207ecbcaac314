# A node that has run on this host is recorded outside its data directory. If the record is there and the data is
# not, something is wrong (a disk not mounted, a directory removed), and a node that starts empty would forget
# acknowledged writes. So this fails instead of recreating the directory, and the operator decides.
- name: Check whether the node has run on this host
  ansible.builtin.stat:
    path: "/etc/holdfast/redis/{{ node.name }}/recorded"
  register: __redis_node_record

- name: Inspect the node's data directory
  ansible.builtin.stat:
    path: "{{ redis_node_data_directory }}/{{ node.name }}/{{ item }}"
  loop: [appendonlydir/appendonly.aof.manifest, .node-new]
  register: __redis_node_data

- name: Assert that the node's data is still present
  ansible.builtin.assert:
    that: >-
      __redis_node_data.results | selectattr('stat.exists') | length > 0 or not __redis_node_record.stat.exists
      or node.name in [redis_node_replace_lost] | flatten | map('split', ',') | flatten
    fail_msg: >-
      {{ node.name }} has run on {{ inventory_hostname }} before, but {{ redis_node_data_directory }}/{{ node.name }}
      has no append-only file. Mount or restore the directory. If the data is permanently lost, rerun with
      -e '{"redis_node_replace_lost": ["{{ node.name }}"]}'.
    quiet: true

# Backups and the backup server also live here. Created implicitly with the node's mode, the directory would lock them
# out.
- name: Make the parent of the data directory traversable
  ansible.builtin.file:
    path: "{{ redis_node_data_directory | dirname }}"
    state: directory
    mode: a+x

- name: Create the node's directories
  host_files:
    owner: root
    group: root
    files:
      - directory: "{{ redis_node_data_directory }}/{{ node.name }}"
        owner: "10002"
        mode: "0700"
      - directory: "/etc/holdfast/redis/{{ node.name }}"
        owner: "{{ '10002' if redis_node_has_agent | bool else 'root' }}"
        mode: "0755"
      - directory: "/etc/holdfast/redis/{{ node.name }}/tls"
        mode: "0755"
      - directory: "/etc/holdfast/redis/{{ node.name }}/secrets"
        owner: "10002"
        mode: "0500"

- name: Create the marker files of a new node
  host_files:
    owner: root
    group: root
    files:
      - dest: "{{ redis_node_data_directory }}/{{ node.name }}/.node-new"
        content: ""
        owner: "10002"
        mode: "0600"
      - dest: "{{ redis_node_data_directory }}/{{ node.name }}/.node-id"
        content: "{{ node.name }}\n"
        owner: "10002"
        mode: "0600"
      - dest: "/etc/holdfast/redis/{{ node.name }}/recorded"
        content: "This node has had data on this host.\n"
        owner: "10002"
        mode: "0600"
  when: >-
    __redis_node_data.results | selectattr('stat.exists') | length == 0
    and not (ansible_check_mode and not __redis_node_record.stat.exists)
