- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Install packages
  ansible.builtin.import_tasks: install.yml

- name: Configure CAs and kernel settings
  ansible.builtin.import_tasks: configure.yml

- name: Configure SSH
  ansible.builtin.import_tasks: ssh.yml

- name: Install the operators' keys and record the host's
  ansible.builtin.import_tasks: keys.yml

- name: Configure updates, the journal and NTP
  ansible.builtin.import_tasks: upkeep.yml
