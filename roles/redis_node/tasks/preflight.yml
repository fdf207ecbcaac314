- name: Check the nodes' settings
  assert_all:
    checks:
      - that: redis_node_nodes | length > 0
        fail_msg: >-
          No node in the region has host: {{ inventory_hostname }}. Add the zone's node to `regions` in the inventory's
          group_vars/all/regions.yml.

      - that:
          - __redis_node_all | map(attribute='name') | unique | length == __redis_node_all | length
          - >-
            __redis_node_all | map(attribute='address') | zip(__redis_node_all | map(attribute='port')) | unique
            | length == __redis_node_all | length
        fail_msg: Two nodes in the region share a name, or an address and port. Make them unique in the inventory.

      - that:
          - redis_node_bind_address is match('^([0-9.]+|[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*|\[[0-9A-Fa-f:.]+\])$')
          - redis_node_data_directory is match('^/[^:$"\\\\]*$')
          - redis_node_cpus | string is match('^[0-9]+([.][0-9]+)?$')
        fail_msg: >-
          One of these settings is invalid. redis_node_bind_address is {{ redis_node_bind_address }}
          and must be an IP address of the host (address in the inventory).
          redis_node_data_directory is {{ redis_node_data_directory }} and must be an absolute path without : $ " or \.
          redis_node_cpus is {{ redis_node_cpus }} and must be a number of cores, such as 1.5.

      - that:
          - redis_node_service_password | length >= 32
          - redis_node_operator_password | length >= 32
          - redis_node_replica_password | length >= 32
          - >-
            [redis_node_service_password, redis_node_operator_password, redis_node_replica_password] | unique | length
            == 3
        fail_msg: >-
          redis_node_service_password, redis_node_operator_password and redis_node_replica_password need 32 characters
          or more each and must differ. Set vault_redis_node_service_password, vault_redis_node_operator_password and
          vault_redis_node_replica_password in the inventory's vault.

      - that: item.given == item.read
        fail_msg: >-
          {{ item.name }} begins or ends with whitespace, which is stripped when the password file is read.
          Remove it in the inventory's vault.
        loop:
          - name: redis_node_service_password
            given: "{{ redis_node_service_password }}"
            read: "{{ redis_node_service_password | trim }}"
          - name: redis_node_backup_password
            given: "{{ redis_node_backup_password }}"
            read: "{{ redis_node_backup_password | trim }}"
          - name: redis_node_operator_password
            given: "{{ redis_node_operator_password }}"
            read: "{{ redis_node_operator_password | regex_replace('\n+$') }}"

      - that:
          - item.given == '' or item.given | length >= 32
          - item.given == '' or item.given not in item.others
        fail_msg: >-
          {{ item.name }} needs 32 characters or more and must differ from the other passwords.
          Leave it empty to disable the user.
        loop:
          - name: redis_node_metrics_password
            given: "{{ redis_node_metrics_password }}"
            others: "{{ __redis_node_passwords + [redis_node_backup_password] }}"
          - name: redis_node_backup_password
            given: "{{ redis_node_backup_password }}"
            others: "{{ __redis_node_passwords + [redis_node_metrics_password] }}"

      - that: item.other == '' or (item.other | length >= 32 and item.other != item.used)
        fail_msg: >-
          {{ item.name }} needs 32 characters or more and must differ from the password in use;
          leave it empty when no rotation is under way.
        loop:
          - name: redis_node_service_password_previous
            used: "{{ redis_node_service_password }}"
            other: "{{ redis_node_service_password_previous }}"
          - name: redis_node_operator_password_previous
            used: "{{ redis_node_operator_password }}"
            other: "{{ redis_node_operator_password_previous }}"
          - name: redis_node_replica_password_previous
            used: "{{ redis_node_replica_password }}"
            other: "{{ redis_node_replica_password_previous }}"

      - that: >-
          not redis_node_follows_at_first | bool
          or redis_node_nodes | map(attribute='name') | difference(__redis_node_namesakes) | length == 0
        fail_msg: >-
          {{ redis_node_nodes | map(attribute='name') | difference(__redis_node_namesakes) | join(', ') }}: the other
          region has no node of that name. Give both regions the same names in the inventory's
          group_vars/all/regions.yml.
  vars:
    __redis_node_all: "{{ redis_node_nodes + redis_node_peers }}"
    __redis_node_passwords:
      - "{{ redis_node_service_password }}"
      - "{{ redis_node_operator_password }}"
      - "{{ redis_node_replica_password }}"

- name: Check that the nodes' ports are available
  free_ports:
    ports: "{{ redis_node_nodes | map(attribute='port') }}"
    programs: [dockerd, docker-proxy]
    fix: Stop that process, or give the node another port.

- name: Compare the limits with the running nodes
  ansible.builtin.import_tasks: compare.yml
