- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Create keys and certificates
  ansible.builtin.import_tasks: certificates.yml
  when: not ansible_check_mode or pki_ca_file is file
