- name: Assert that the fault can be made
  ansible.builtin.assert:
    that: drill_fault in ['partition', 'none'] or (drill_fault == 'power' and drill_power_off_command != '' and drill_hosts | length > 0)
    fail_msg: >-
      fault is {{ drill_fault }}: choose power, partition or none. For power the inventory must say in drill_power_off_command how the control machine
      takes the power from hosts (it gets their names as arguments).
    quiet: true

- name: Assert that the client has a token and the CA
  ansible.builtin.import_tasks: credentials.yml
