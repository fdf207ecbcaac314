- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Install rsyslog
  ansible.builtin.import_tasks: install.yml

- name: Configure the audit log and its retention
  ansible.builtin.import_tasks: configure.yml

- name: Start rsyslog
  ansible.builtin.import_tasks: run.yml

- name: Set up log shipping
  ansible.builtin.include_tasks: program.yml
  vars:
    __logs_program: send
    __logs_settings:
      collector: "{{ logs_collector | combine({'port': logs_port | int}) }}"
      hides_addresses: "{{ logs_hides_addresses | bool }}"
  when: logs_collector | length > 0
