argument_specs:
  main: &main
    short_description: >-
      One audit log per host, with logins, sudo, the service's writes and rejections, and kernel audit records
    options:
      logs_audit_days:
        type: int
        default: 90
        description: How long the host's audit log is kept, in days.
      logs_audit_max_bytes: &max_bytes
        type: int
        default: 5368709120
        description: >-
          Total size of the host's rotated audit logs, above which the oldest are deleted regardless of age.
          The archive's upload buffer has the same limit.
      logs_audit_file_max_bytes:
        type: int
        default: 104857600
        description: Size above which the audit log is rotated within the hour, regardless of age.
      logs_service_events:
        type: list
        elements: str
        default:
          - AUTHENTICATION_FAILURE
          - AUTHORIZATION_FAILURE
          - CP_COMMIT
          - CP_ABORTED
          - CP_OUTCOME_UNKNOWN
          - AP_COMMIT
          - AP_ABORTED
          - AP_OUTCOME_UNKNOWN
          - LWW_DISCARDED
          - TWO_VALUES_ONE_VERSION
          - ENTRY_RESTAMPED
          - BREAKER_CHANGE
          - BREAKER_FORCED
          - BREAKER_RELEASED
        description: >-
          Service audit events to copy into the host's audit log. The default covers writes, circuit breaker changes and
          rejected clients; `all` adds reads. Each line costs about 300 bytes and some CPU.
      logs_collector:
        type: dict
        default: {}
        description: >-
          The monitor that this host's audit log is sent to; empty for none. Its certificate is for monitoring.<name>.
        options:
          name:
            type: str
            description: Its inventory name.
          address:
            type: str
            description: Its address.
      logs_hides_addresses:
        type: bool
        default: false
        description: Whether to pseudonymize addresses in SSH and firewall lines before shipping or forwarding them.
      logs_port: &port
        type: int
        default: 6514
        description: TCP port (TLS) of the collectors.
      logs_forward_host:
        type: str
        default: ""
        description: >-
          Name or IPv4 address of a TLS syslog receiver for the audit and operational logs, as in its certificate;
          empty for none.
      logs_forward_port:
        type: int
        default: 6514
        description: TCP port of that receiver.
      logs_forward_ca_file:
        type: str
        default: ""
        description: PEM file on the control machine with that receiver's CA; empty for the host's system CAs.
  preflight: *main
  archive:
    short_description: >-
      Upload the audit log hourly to a repository next to the host's backups (uses role backup's variables)
    options:
      logs_audit_max_bytes: *max_bytes
  collect:
    short_description: Collect other hosts' audit logs on a monitor and make them searchable
    options:
      logs_bind_address:
        type: str
        required: true
        description: Address on which the collector listens.
      logs_port: *port
      logs_senders:
        type: list
        elements: str
        required: true
        description: Inventory names of the hosts that may send logs here.
      logs_collected_days:
        type: int
        default: 90
        description: How long collected logs are kept, in days.
      logs_collected_max_bytes:
        type: int
        default: 10737418240
        description: >-
          Total size of the collected logs. Each host gets an equal share, above which its oldest files are deleted
          regardless of age.
