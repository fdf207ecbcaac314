- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Install the renewal programs
  ansible.builtin.import_tasks: install.yml

- name: Create keys and certificates
  ansible.builtin.import_tasks: certificates.yml
  when: not ansible_check_mode or pki_ca_file is file

- name: Set up automatic renewal
  ansible.builtin.import_tasks: supply.yml
  when: not ansible_check_mode or pki_ca_file is file
