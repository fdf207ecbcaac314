- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Install auditd
  ansible.builtin.import_tasks: install.yml

- name: Write the rules
  ansible.builtin.import_tasks: configure.yml

- name: Start auditd with the rules
  ansible.builtin.include_tasks: run.yml
  when: audit_owns_kernel | bool and not (ansible_check_mode and __audit_packages is changed)
