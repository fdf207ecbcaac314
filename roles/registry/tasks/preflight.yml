- name: Assert that the registry's password is strong
  ansible.builtin.assert:
    that: registry_password | length >= 16
    fail_msg: >-
      registry_password is empty or shorter than 16 characters. Set vault_registry_password in the inventory's vault.
    quiet: true

- name: Validate the user name and password for htpasswd
  ansible.builtin.assert:
    that: >-
      registry_username is match('^[^:\s]+$') and registry_password | length <= 255
      and registry_password is not search('[\r\n]')
    fail_msg: >-
      registry_username ({{ registry_username }}) must not contain a colon or whitespace, and registry_password must be
      a single line of at most 255 characters. Fix the name in the inventory, or vault_registry_password.
    quiet: true

- name: List listeners on the registry's port
  ansible.builtin.command: "ss -Hltnp sport = :{{ registry_port | int }}"
  register: __registry_listener
  changed_when: false
  check_mode: false

- name: Assert that the registry's port is available
  ansible.builtin.assert:
    that: __registry_listener.stdout == '' or 'docker-registry' in __registry_listener.stdout
    fail_msg: >-
      Port {{ registry_port }} of {{ inventory_hostname }} is in use: {{ __registry_listener.stdout }}.
      Stop that process or set registry_port.
    quiet: true
