- name: Check the registry's address and password
  assert_all:
    checks:
      - that: docker_engine_registry_address is match('^[^:/ ]+:[0-9]+$')
        fail_msg: >-
          docker_engine_registry_address is '{{ docker_engine_registry_address }}'.
          Write host:port, such as ops1.example.net:5000 (inventory: registry_address).

      - that: docker_engine_registry_password | length >= 16
        fail_msg: >-
          docker_engine_registry_password is empty or shorter than 16 characters.
          Set vault_registry_password in the inventory's vault.

- name: Find addresses that overlap Docker's networks
  docker_engine_networks:
    settings: "{{ __docker_engine_networks }}"
    networks: "{{ 1 if docker_engine_compose_files else 0 }}"
    reached: "{{ docker_engine_reached }}"
  register: __docker_engine_shadowed
  check_mode: false

- name: Assert that Docker's networks overlap no known address
  ansible.builtin.assert:
    that: __docker_engine_shadowed.refused | length == 0
    fail_msg: >-
      Docker's networks would overlap addresses in use:
      {% for one in __docker_engine_shadowed.refused %}{{ one.network }} contains {{ one.address }} ({{ one.name }});
      {% endfor %}{{ inventory_hostname }} would be cut off from them. Set docker_engine_address_pools and
      docker_engine_bip (group_vars/all/docker_engine.yml) to unused ranges, such as [{base: 10.201.0.0/16, size: 24}]
      and 10.201.0.1/24.
    quiet: true

- name: Warn about existing overlaps
  ansible.builtin.debug:
    msg: >-
      {% for one in __docker_engine_shadowed.already %}{{ one.address }} ({{ one.name }}) is inside
      Docker's network {{ one.network }}; {% endfor %} {{ inventory_hostname }} cannot reach them.
      See roles/docker_engine/README.md to recreate the networks.
  when: __docker_engine_shadowed.already | length > 0
