- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Install nftables
  ansible.builtin.import_tasks: install.yml

- name: Write the rules
  ansible.builtin.import_tasks: configure.yml

- name: Apply the rules with automatic rollback
  ansible.builtin.include_tasks: switch.yml
  when: __firewall_hash not in __firewall_loaded.stdout | default('')
