- name: Check the registry's login
  assert_all:
    checks:
      - that: registry_password | length >= 16
        fail_msg: >-
          registry_password is empty or shorter than 16 characters. Set vault_registry_password in the inventory's
          vault.

      - that: >-
          registry_username is match('^[^:\s]+$') and registry_password | length <= 255
          and registry_password is not search('[\r\n]')
        fail_msg: >-
          registry_username ({{ registry_username }}) must not contain a colon or whitespace, and registry_password must
          be a single line of at most 255 characters. Fix the name in the inventory, or vault_registry_password.

- name: Check that the registry's port is available
  free_ports:
    ports: ["{{ registry_port | int }}"]
    programs: [docker-registry]
    fix: Stop that process, or set registry_port.
