- name: Check the service's settings
  assert_all:
    checks:
      - that:
          - app_local_nodes | length > 0
          - app_local_nodes | difference(app_nodes | map(attribute='name')) | length == 0
        fail_msg: >-
          app_local_nodes is '{{ app_local_nodes | join(', ') }}'. It must list this host's nodes, one or more of
          {{ app_nodes | map(attribute='name') | join(', ') }}.

      - that:
          - app_peer_nodes | map(attribute='name') | sort == app_nodes | map(attribute='name') | sort
          - app_peer_nodes | map(attribute='address') | intersect(app_nodes | map(attribute='address')) | length == 0
        fail_msg: >-
          app_peer_nodes has {{ app_peer_nodes | map(attribute='name') | sort | join(', ') }} and app_nodes has
          {{ app_nodes | map(attribute='name') | sort | join(', ') }}. Each node needs a same-named node in the other
          region, on a different host. Fix `regions` in the inventory.
        when: app_peer_nodes | length > 0

      - that: app_nodes | length >= 3 and app_nodes | length is not divisibleby 2
        fail_msg: >-
          The region has {{ app_nodes | length }} nodes. Use 3, 5 or 7: fewer than 3 tolerate no failure, and an even
          number adds no fault tolerance.

      - that: app_region is string and (app_zone is string or app_zone is number) and app_zone is not boolean
        fail_msg: >-
          The region ({{ app_region }}) or zone ({{ app_zone }}) is not a string. YAML reads yes, no, on, off and null
          as other types, and 1 as a number. Put the name in quotes wherever it appears in the inventory.

      - that:
          - app_cpus | string is match('^[0-9]+([.][0-9]+)?$')
          - app_memory_limit | string is match('(?i)^[0-9]+([.][0-9]+)? ?([kmgt]i?)?b?$')
        fail_msg: >-
          app_cpus is {{ app_cpus }} and app_memory_limit is {{ app_memory_limit }}.
          Use a number of cores such as 1.5 and a size such as 256M or 1G.

      - that: 1200 <= app_expiry_grace_seconds | int <= 86400
        fail_msg: >-
          app_expiry_grace_seconds is {{ app_expiry_grace_seconds }}: set it to a number from 1200 to 86400.
          A recovery merges backups that are up to 15 minutes apart, and the grace must be longer than that.

      - that:
          - app_secret_key | length >= 32
          - app_redis_password | length >= 32
          - >-
            [app_secret_key, app_secret_key_previous, app_redis_password] | select('match', '^(<.*>|x+[0-9!]*)$')
            | length == 0
        fail_msg: >-
          app_secret_key and app_redis_password need 32 characters or more and must not be placeholders such as <...> or
          xxx. Set vault_app_secret_key and vault_redis_node_service_password in the inventory's vault.

      - that: >-
          app_secret_key_previous == ''
          or (app_secret_key_previous | length >= 32 and app_secret_key_previous != app_secret_key)
        fail_msg: >-
          app_secret_key_previous needs 32 characters or more and must differ from app_secret_key;
          leave it empty when no rotation is under way.

- name: Validate the settings with the service's own code
  ansible.builtin.command:
    argv:
      - env
      - "PYTHONPATH={{ role_path }}/../../app/src"
      - "{{ ansible_playbook_python }}"
      - "{{ role_path }}/files/refused.py"
    stdin: >-
      {{ {'settings': __app_settings | from_yaml, 'agent': __app_agent_settings} | to_json }}
  vars:
    __app_agent_settings:
      FAILOVER_DETECTION_SEC: "{{ app_failover_detection_seconds | int | string }}"
      FAILOVER_RPO_SEC: "{{ app_failover_rpo_seconds | int | string }}"
    __app_settings: "{{ lookup('rendered', 'app.yaml.j2')
      | regex_search('(?s)(?<=&settings\n).*?(?=\nservices:)') }}"
  register: __app_refused
  changed_when: false
  check_mode: false
  delegate_to: localhost
  become: false

- name: Check that the service accepts the settings, and that the limits fit its workers
  assert_all:
    checks:
      - that: __app_refused.stdout == ''
        fail_msg: "{{ __app_refused.stdout }}."

      # Docker reads a limit of 0 as unlimited.
      - that:
          - app_cpus | float == 0 or app_cpus | float > app_workers | int - 1
          - __app_memory_bytes == 0 or __app_memory_bytes >= app_workers | int * 128 * 1024 ** 2
        fail_msg: >-
          app_workers is {{ app_workers | int }}, but app_cpus is {{ app_cpus }} and app_memory_limit is
          {{ app_memory_limit }}. The workers share these limits, and would be throttled or run out of memory. Set
          app_cpus to {{ app_workers | int }} and app_memory_limit to at least {{ app_workers | int * 128 }}M, or lower
          app_workers.
        when: app_workers | int > 1
  vars:
    __app_memory_bytes: "{{ app_memory_limit | string | upper | regex_replace('I?B?$', '') | human_to_bytes }}"

- name: Assert that these settings were not rolled back
  ansible.builtin.include_tasks: refuse_rolled_back.yml
  when: app_version_history | selectattr('left', 'defined') | length > 0

- name: Validate the tokens
  ansible.builtin.import_tasks: tokens_preflight.yml
