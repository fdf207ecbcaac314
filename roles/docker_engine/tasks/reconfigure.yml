- name: Install the engine
  ansible.builtin.import_tasks: install.yml

- name: Configure the Docker daemon
  ansible.builtin.import_tasks: daemon.yml

- name: Restart the engine now if its configuration changed
  ansible.builtin.meta: flush_handlers
