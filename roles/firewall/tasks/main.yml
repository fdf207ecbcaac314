- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Prepare the rules
  ansible.builtin.import_tasks: prepare.yml

- name: Apply the rules with automatic rollback
  ansible.builtin.include_tasks: switch.yml
  when: firewall_outdated
