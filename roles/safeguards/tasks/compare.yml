# Opens a runbook that applies the inventory.
- name: Compare the inventory with what is deployed
  ansible.builtin.import_tasks: preflight.yml
  any_errors_fatal: true

- name: Check the zone
  ansible.builtin.import_tasks: main.yml
