argument_specs:
  files:
    short_description: >-
      Exports the scrape configuration, alert rules, runbooks and Grafana dashboards for your own Prometheus
    options:
      monitoring_files_directory:
        type: path
        required: true
        description: Output directory on the control machine.
      <<: &watched
        monitoring_monitors:
          type: list
          elements: dict
          required: true
          description: >-
            All monitors, ideally in different regions. Each scrapes every host and sends its alerts to every
            Alertmanager.
          options:
            name:
              type: str
              required: true
              description: Inventory name.
            address:
              type: str
              required: true
              description: IP address.
        monitoring_hosts:
          type: list
          elements: dict
          required: true
          description: The hosts to scrape, in all regions.
          options:
            name:
              type: str
              required: true
              description: Inventory name.
            address:
              type: str
              required: true
              description: IP address.
            region:
              type: str
              description: "Region; empty for a host outside the regions."
            zone:
              type: str
              description: Zone.
            containers:
              type: list
              elements: str
              description: The service's containers on the host.
            nodes:
              type: list
              elements: dict
              description: "Redis nodes on the host, each with a name."
        monitoring_tls:
          type: list
          elements: dict
          default: []
          description: >-
            TLS endpoints to check for certificate expiry, as hosts with a port.
            A server_name (SNI) selects edge_certificate_file.
        monitoring_name_servers:
          type: list
          elements: dict
          default: []
          description: The name servers to probe.
          options:
            name:
              type: str
              required: true
              description: Inventory name.
            address:
              type: str
              required: true
              description: IP address.
        monitoring_domain:
          type: str
          required: true
          description: The domain of the service's DNS records.
        monitoring_host_port:
          type: int
          default: 9100
          description: TCP port of the host metrics (exporters_host_port).
        monitoring_containers_port:
          type: int
          default: 9101
          description: TCP port of the container metrics (exporters_containers_port).
        monitoring_edge_cp_port:
          type: int
          default: 5001
          description: The edges' TCP port for CP mode.
        monitoring_edge_ap_port:
          type: int
          default: 5002
          description: The edges' TCP port for AP mode.
        monitoring_max_staleness_ms:
          type: int
          default: 5000
          description: Threshold of HighStaleness, the AP replication lag between zones, in milliseconds.
        monitoring_latency_ms:
          type: int
          default: 500
          description: Threshold of SlowRequests, the p99 latency, in milliseconds.
        monitoring_rpo_seconds:
          type: int
          default: 300
          description: The RPO target in seconds. StandbyBehind fires at a fifth of it.
        monitoring_backup_seconds:
          type: int
          default: 0
          description: Backup interval in seconds; 0 if backups are disabled.
        monitoring_upkeep_days:
          type: int
          default: 14
          description: >-
            Days without a successful `holdfast-deploy upkeep` after which UpkeepOverdue fires; 0 turns the alert off.
        monitoring_keeps_time:
          type: bool
          default: true
          description: Whether the hosts synchronize their own clocks (baseline_keeps_time).
        monitoring_records_directory:
          type: path
          default: /var/lib/holdfast-records
          description: Directory with run records and drill reports, which Prometheus serves at /user/.
        monitoring_playbook_command:
          type: str
          default: ansible-playbook <playbook> -i inventories/<env>
          description: >-
            How operators run a playbook, for the commands in alerts and their pages. Its path replaces <playbook>.
        monitoring_runbook_base_url:
          type: str
          default: ""
          description: >-
            URL of the directory that serves alerts.html, for each alert's runbook_url.
            If empty, /consoles on the Prometheus that sends the alert.
        monitoring_data_directories:
          type: list
          elements: str
          default: [/srv/holdfast/redis, /srv/holdfast/backup, /srv/holdfast/restic]
          description: >-
            Directories with data or backups. A nearly full file system is critical if it holds one of them, Docker's
            data, logs or /.
  # This entry point omits monitoring_receivers: argument validation would fail on a Go template in it before preflight
  # can explain the mistake.
  preflight:
    short_description: Checks the settings and the alert receivers; changes nothing
    options: &settings
      <<: *watched
      monitoring_bind_address:
        type: str
        default: 127.0.0.1
        description: Listen address of Prometheus (9090) and Alertmanager (9093, 9094).
      monitoring_advertise_address:
        type: str
        default: "{{ monitoring_bind_address }}"
        description: The address at which the other Alertmanagers reach this one.
      monitoring_public_addresses:
        type: dict
        default: {}
        description: The address that links use for each monitor behind NAT, by inventory name.
      monitoring_username:
        type: str
        default: holdfast
        description: Basic authentication user for operators and the other monitor.
      monitoring_password:
        type: str
        required: true
        description: That user's password.
      monitoring_readers:
        type: dict
        default: {}
        description: Read-only Prometheus access for `holdfast health` on the hosts; empty to disable it.
        options:
          addresses:
            type: list
            elements: str
            description: "Each Prometheus, as https://host:port."
          username:
            type: str
            description: User name.
          password:
            type: str
            description: Password.
      monitoring_health_image:
        type: str
        default: ""
        description: The service's image, for `holdfast health` on a monitor without a node; empty to omit the command.
      monitoring_template_files:
        type: list
        elements: path
        default: []
        description: >-
          Alertmanager template files on the control machine. A relative path starts at the inventory's directory.
      monitoring_heartbeat_url:
        type: str
        default: ""
        description: >-
          URL of a dead man's switch outside your regions. It gets a POST at least once a minute while alerting works.
      monitoring_days:
        type: int
        default: 30
        description: Metrics retention in days.
      monitoring_storage_bytes:
        type: int
        default: 10737418240
        description: Disk limit for metrics in bytes; the oldest are deleted first.
  main:
    short_description: Runs Prometheus and Alertmanager with Holdfast's alert rules and dashboards
    options:
      <<: *settings
      monitoring_receivers:
        type: list
        elements: dict
        default: []
        description: >-
          Alert receivers in Alertmanager's own format, named `critical` and `warning`.
          Put `!unsafe` before a Go template.
  run:
    short_description: >-
      Restarts or reloads the daemons whose files have changed, such as the CA, and waits until they are ready
    options: &password_options
      monitoring_password: &password
        type: str
        required: true
        description: The password of monitoring_username.
  test_alert:
    short_description: Sends a test alert through each receiver, and fails unless all of them accept it
    options: *password_options
  verify:
    short_description: Registers this monitor's checklist items as `monitoring_checklist`
    options: *password_options
  silence:
    short_description: Creates a silence. Alerts are still evaluated and displayed, but not sent
    options:
      monitoring_asked: &asked
        type: list
        elements: dict
        required: true
        description: The monitors to call from the control machine. At least one must respond. Empty if there are none.
        options:
          name:
            type: str
            required: true
            description: Inventory name.
          address:
            type: str
            required: true
            description: IP address.
      monitoring_password: *password
      monitoring_ca_file: &ca
        type: path
        required: true
        description: The CA that signed their certificates, on the control machine.
      monitoring_silenced: &silenced
        type: list
        elements: str
        default: [none]
        description: Regions to silence; `none` matches alerts without a region. The heartbeat is never silenced.
      monitoring_silence_seconds:
        type: int
        default: 600
        description: Duration of the silence in seconds.
      monitoring_silence_reason: &reason
        type: str
        default: planned work
        description: The silence's comment.
      monitoring_renewal:
        type: dict
        default: {}
        description: >-
          Renew the silence while the runbook engine keeps `heartbeat_file` fresh, for at most `limit_seconds`.
  expire:
    short_description: Internal. Expires the silences that drills have left. Only warns if no monitor responds
    options:
      monitoring_asked: *asked
      monitoring_password: *password
      monitoring_ca_file: *ca
      monitoring_silenced: *silenced
      monitoring_resolve_seconds:
        type: int
        default: 60
        description: How long to wait for silenced critical alerts to resolve before their silence is expired.
  unsilence:
    short_description: Expires the silences and adds the alerts that fired to the run's record
    options:
      monitoring_asked: *asked
      monitoring_password: *password
      monitoring_ca_file: *ca
      monitoring_silenced: *silenced
      monitoring_silence_reason: *reason
      monitoring_since:
        type: str
        required: true
        description: The time of the fault, in UTC (ISO 8601).
      monitoring_away:
        type: str
        default: ""
        description: The region that a drill took down. RegionUnseen must have fired for it.
      monitoring_link_cut:
        type: bool
        default: false
        description: >-
          Whether only the link between the regions was cut. RegionUnseen then counts for either, as each monitor misses
          the other side.
      monitoring_away_seconds:
        type: int
        default: 3600
        description: How long that region stays silenced, in seconds, unless it is failed back earlier.
      monitoring_outage_seconds:
        type: float
        default: 0
        description: Length of the outage in seconds. Above 90, ServiceDown must have fired.
