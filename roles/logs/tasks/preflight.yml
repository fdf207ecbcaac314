- name: Check the log settings
  assert_all:
    checks:
      - that:
          - logs_audit_days | int >= 1 and logs_collected_days | int >= 1 and logs_audit_file_max_bytes | int >= 1048576
          - logs_audit_max_bytes | int >= logs_audit_file_max_bytes | int and logs_collected_max_bytes | int >= 1048576
        fail_msg: >-
          logs_audit_days ({{ logs_audit_days }}) and logs_collected_days ({{ logs_collected_days }}) must be 1 or more,
          logs_audit_file_max_bytes ({{ logs_audit_file_max_bytes }}) and logs_collected_max_bytes
          ({{ logs_collected_max_bytes }}) at least 1048576, and logs_audit_max_bytes ({{ logs_audit_max_bytes }}) at
          least logs_audit_file_max_bytes. Give sizes in bytes, without a unit.

      - that: >-
          logs_service_events | length > 0 and logs_service_events | reject('match', '^([A-Z][A-Z0-9_]*|all)$') | length
          == 0
        fail_msg: >-
          logs_service_events is '{{ logs_service_events | join(', ') }}'. Use event names from docs/metrics.md, such as
          AUTHENTICATION_FAILURE, or all.

      - that:
          - >-
            logs_forward_host is match('([A-Za-z0-9_-]{1,63}[.])*[A-Za-z0-9_-]{1,63}$')
            and 0 < logs_forward_port | int < 65536
          - not logs_forward_ca_file or lookup('given_pem', logs_forward_ca_file) | length > 0
        fail_msg: >-
          logs_forward_host is '{{ logs_forward_host }}' and logs_forward_port is '{{ logs_forward_port }}'.
          Use a name or an IPv4 address without a scheme or port, such as logs.example.net, and a port from 1 to 65535.
        when: logs_forward_host is truthy
