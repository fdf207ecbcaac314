- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Install restic and the image
  ansible.builtin.import_tasks: install.yml

- name: Write the backup settings
  ansible.builtin.import_tasks: configure.yml

- name: Create the host's repository
  ansible.builtin.import_tasks: repository.yml

- name: Start the backup containers and timers
  ansible.builtin.import_tasks: run.yml
