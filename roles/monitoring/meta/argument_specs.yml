argument_specs:
  files:
    short_description: For a Prometheus of your own - what to scrape, the rules and the pages for Grafana, as files on the control machine
    options:
      monitoring_files_directory:
        type: path
        required: true
        description: Directory on the control machine that gets the files.
      <<: &watched
        monitoring_monitors:
          type: list
          elements: dict
          required: true
          description: Who may read the hosts' numbers. On a monitor all monitors, best in different regions, and each tells both Alertmanagers.
          options:
            name: {type: str, required: true, description: Inventory name.}
            address: {type: str, required: true, description: Its address.}
        monitoring_hosts:
          type: list
          elements: dict
          required: true
          description: Every host of every region.
          options:
            name: {type: str, required: true, description: Inventory name.}
            address: {type: str, required: true, description: Its address.}
            region: {type: str, description: "Its region; empty for a host that belongs to none."}
            zone: {type: str, description: Its zone.}
            containers: {type: list, elements: str, description: Containers of the service on it.}
            nodes: {type: list, elements: dict, description: "Nodes on it, each with a name."}
        monitoring_tls:
          type: list
          elements: dict
          default: []
          description: Hosts as above, each with a port whose certificate is watched. With a server_name it is the edge_certificate_file shown for that name.
        monitoring_name_servers:
          type: list
          elements: dict
          default: []
          description: Who answers for the public names.
          options:
            name: {type: str, required: true, description: Inventory name.}
            address: {type: str, required: true, description: Its address.}
        monitoring_domain:
          type: str
          required: true
          description: The domain of the public names.
        monitoring_host_port:
          type: int
          default: 9100
          description: TCP port of the hosts' numbers (exporters_host_port).
        monitoring_containers_port:
          type: int
          default: 9101
          description: TCP port of the containers' numbers (exporters_containers_port).
        monitoring_edge_cp_port:
          type: int
          default: 5001
          description: TCP port of the edges' CP face.
        monitoring_edge_ap_port:
          type: int
          default: 5002
          description: TCP port of the edges' AP face.
        monitoring_max_staleness_ms:
          type: int
          default: 5000
          description: Replication lag between zones above which there is an alert.
        monitoring_rpo_seconds:
          type: int
          default: 300
          description: What a lost region may cost; the standby region may be a fifth of it behind.
        monitoring_backup_seconds:
          type: int
          default: 0
          description: Time between two backups; 0 where none are made.
        monitoring_keeps_time:
          type: bool
          default: true
          description: Whether each host keeps its own time (baseline_keeps_time).
        monitoring_playbook_command:
          type: str
          default: ansible-playbook <playbook> -i inventories/<env>
          description: How operators run a playbook, for the commands in alerts and their pages. Its path replaces <playbook>.
        monitoring_data_directories:
          type: list
          elements: str
          default: [/srv/holdfast/redis, /srv/holdfast/backup, /srv/holdfast/restic]
          description: Directories with data or backups. A nearly full file system is critical if it holds one of them, Docker's data, logs or /.
  # Without monitoring_receivers: Ansible would stop at a Go template in it before preflight can explain the mistake.
  preflight:
    short_description: Checks the settings and the alert receivers; changes nothing
    options: &settings
      <<: *watched
      monitoring_bind_address:
        type: str
        default: 127.0.0.1
        description: Address of this host on which Prometheus (9090) and Alertmanager (9093, 9094) are reached.
      monitoring_username:
        type: str
        default: holdfast
        description: Name with which people and the other monitor log in.
      monitoring_password:
        type: str
        required: true
        description: Its password.
      monitoring_readers:
        type: dict
        default: {}
        description: How hosts read alerts and numbers, for `holdfast health`; empty for not at all.
        options:
          addresses: {type: list, elements: str, description: "Each Prometheus, as https://host:port."}
          username: {type: str, description: A name of their own.}
          password: {type: str, description: Its password.}
      monitoring_health_image:
        type: str
        default: ""
        description: The service's image, for the command `holdfast health` on a monitor without a node; empty for no such command.
      monitoring_template_files:
        type: list
        elements: path
        default: []
        description: Alertmanager template files on the control machine. A relative path starts at the inventory's directory.
      monitoring_heartbeat_url:
        type: str
        default: ""
        description: An address outside both regions that is called at least once a minute while alerting works, and pages when the calls stop.
      monitoring_days:
        type: int
        default: 30
        description: How long numbers are kept, in days.
      monitoring_storage_bytes:
        type: int
        default: 10737418240
        description: What they may take on the disk; the oldest go first.
  main:
    short_description: A monitor - it scrapes, judges and draws what every host shows, and tells people
    options:
      <<: *settings
      monitoring_receivers:
        type: list
        elements: dict
        default: []
        description: Alert receivers in Alertmanager's own format, named `critical` and `warning`. Put `!unsafe` before a Go template.
  run:
    short_description: Restarts or reloads the daemons whose files have changed, such as the CA, and waits until they are ready
    options:
      monitoring_password: &password
        type: str
        required: true
        description: The password with which people log in.
  test_alert:
    short_description: Sends a test alert through each receiver, and fails unless all of them accept it
    options:
      monitoring_password: *password
  verify:
    short_description: Items of the checklist, from what this monitor sees, as `__monitoring_looks`
    options:
      monitoring_password: *password
  silence:
    short_description: For a while nobody is told of alerts; they go on being judged and shown
    options:
      monitoring_asked: &asked
        type: list
        elements: dict
        required: true
        description: Monitors, which the control machine reaches. One of them must answer; empty where nobody watches.
        options:
          name: {type: str, required: true, description: Inventory name.}
          address: {type: str, required: true, description: Its address.}
      monitoring_password: *password
      monitoring_ca_file: &ca
        type: path
        required: true
        description: The CA that signed their certificates, on the control machine.
      monitoring_silenced: &silenced
        type: list
        elements: str
        default: [none]
        description: Regions; `none` stands for the alerts that belong to none. The heartbeat goes on.
      monitoring_silence_seconds:
        type: int
        default: 600
        description: When it ends by itself.
      monitoring_silence_reason: &reason
        type: str
        default: planned work
        description: Why, for whoever looks.
  unsilence:
    short_description: The run's record gets the alerts that fired, and people are told again
    options:
      monitoring_asked: *asked
      monitoring_password: *password
      monitoring_ca_file: *ca
      monitoring_silenced: *silenced
      monitoring_silence_reason: *reason
      monitoring_since:
        type: str
        required: true
        description: The moment of the fault, in UTC (ISO 8601).
      monitoring_away:
        type: str
        default: ""
        description: A region that was taken away, whose loss must have made an alert fire.
      monitoring_away_seconds:
        type: int
        default: 3600
        description: For so long nobody is told of that region, unless it is back earlier.
      monitoring_outage_seconds:
        type: float
        default: 0
        description: For how long clients were not served. After a minute and a half an alert must have fired.
