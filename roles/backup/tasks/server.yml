# Sets up the operations host: the repository server, retention and restore drills.
- name: Run preflight checks
  ansible.builtin.include_tasks: server_preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Install the repository server
  ansible.builtin.import_tasks: server_install.yml

- name: Write the repository server's configuration
  ansible.builtin.import_tasks: server_rest.yml
  when: __backup_kind == 'rest'

- name: Write the repository server's users
  ansible.builtin.import_tasks: server_users.yml
  when: __backup_kind == 'rest'

- name: Configure retention and restore drills
  ansible.builtin.import_tasks: server_configure.yml

- name: Start the repository server and its timers
  ansible.builtin.import_tasks: server_run.yml
