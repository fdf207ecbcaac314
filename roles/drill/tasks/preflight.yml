- name: Check that the fault can be injected
  ansible.builtin.assert:
    that: >-
      drill_fault in ['partition', 'link', 'none']
      or (drill_fault == 'power' and drill_power_off_command != '' and drill_hosts | length > 0)
    fail_msg: >-
      fault is {{ drill_fault }}; use power, partition, link or none. For power, set drill_power_off_command in the
      inventory to a command that powers off the hosts named in its arguments.
    quiet: true

- name: Check the client credentials
  ansible.builtin.import_tasks: credentials.yml
  vars:
    __drill_measures: true
