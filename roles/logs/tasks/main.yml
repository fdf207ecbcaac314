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

- name: Check whether log forwarding is installed
  ansible.builtin.stat:
    path: /etc/systemd/system/holdfast-logs-forward.service
  register: __logs_forwarder

- name: Set up log forwarding
  ansible.builtin.include_tasks: forward.yml
  when: logs_forward_host is truthy

- name: Remove log forwarding
  ansible.builtin.include_tasks: forward_remove.yml
  when: logs_forward_host is falsy and __logs_forwarder.stat.exists
