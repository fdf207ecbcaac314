- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Install the engine
  ansible.builtin.import_tasks: install.yml

- name: Write the engine's configuration
  ansible.builtin.import_tasks: configure.yml

- name: Create the Compose project
  ansible.builtin.import_tasks: compose_project.yml
