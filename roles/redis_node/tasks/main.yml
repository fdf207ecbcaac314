- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Install the image
  ansible.builtin.import_tasks: install.yml

- name: Prepare the nodes' directories
  ansible.builtin.import_tasks: directories.yml

- name: Detect the replication roles
  ansible.builtin.import_tasks: observe.yml

- name: Write the nodes' configuration
  ansible.builtin.import_tasks: configure.yml

- name: Start the nodes
  ansible.builtin.import_tasks: run.yml

- name: Apply resource limits
  ansible.builtin.import_tasks: limits.yml
  when: not ansible_check_mode

- name: Repoint replicas whose primary has moved
  ansible.builtin.include_tasks: moved.yml
  when: __redis_node_moved | length > 0
