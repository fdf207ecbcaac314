- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Install the registry
  ansible.builtin.import_tasks: install.yml

- name: Write the registry's configuration
  ansible.builtin.import_tasks: configure.yml

- name: Start the registry
  ansible.builtin.import_tasks: run.yml
