- name: Install gdnsd
  ansible.builtin.import_tasks: gdnsd_install.yml

- name: Configure gdnsd
  ansible.builtin.import_tasks: gdnsd_configure.yml

- name: Start gdnsd
  ansible.builtin.import_tasks: gdnsd_run.yml
