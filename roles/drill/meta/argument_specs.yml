argument_specs:
  main: &main
    short_description: Run a drill's probe and inject its fault
    options: &options
      drill_directory:
        type: path
        required: true
        description: Directory for the probe's output, on the control machine.
      drill_fault:
        type: str
        default: none
        choices: [power, partition, link, none]
        description: The fault to inject into the active region.
      drill_power_off_command:
        type: str
        default: ""
        description: >-
          Command on the control machine that powers off the hosts named in its arguments; empty if there is none.
      drill_power_on_command:
        type: str
        default: ""
        description: >-
          The command that powers them on again. A zone drill with fault=power needs it, and so does the rollback of a
          region drill.
      drill_hosts:
        type: list
        elements: str
        default: []
        description: Hosts that the fault affects.
      drill_urls:
        type: dict
        required: true
        description: The public URL of each mode, cp and ap.
      drill_resolvers:
        type: list
        elements: str
        default: []
        description: DNS servers for the probe; empty for the system resolver.
      drill_ca_file: &ca_file
        type: path
        required: true
        description: The CA that signed the edges' certificates.
      drill_authorization_file: &authorization_file
        type: path
        required: true
        description: File with a write token that has no rate limit.
      drill_writes_per_second:
        type: int
        default: 50
        description: The probe's write rate per mode.
      drill_reads_per_second:
        type: int
        default: 10
        description: The probe's read rate per mode.
      drill_seconds:
        type: int
        default: 600
        description: Maximum run time of the probe.
      drill_replay_file:
        type: path
        default: ""
        description: For replay, the output of `holdfast region compare`.
      drill_replay_urls:
        type: dict
        default: "{{ drill_urls }}"
        description: The URL of each mode in the active region, independent of DNS.
      drill_extracts_directory:
        type: path
        default: ""
        description: For beside, the directory on the control machine that holds the backup extracts.
      drill_face:
        type: str
        default: cp
        choices: [cp, ap]
        description: The mode of the extracted keys.
      drill_region:
        type: str
        default: ""
        description: The active region, for `beside` and `standby`.
      drill_epoch:
        type: int
        default: 0
        description: Its region epoch.
      drill_zones:
        type: list
        elements: dict
        default: []
        description: The edges that judge probes.
        options:
          zone:
            type: str
            required: true
            description: Name of the zone.
          cp:
            type: str
            required: true
            description: CP URL of its edge.
          ap:
            type: str
            required: true
            description: AP URL of its edge.
      drill_changed:
        type: list
        elements: str
        default: []
        description: The zones that judge evaluates; empty to measure the baseline.
      drill_judge_seconds:
        type: int
        default: 10
        description: How long judge probes, at 15 requests per second per mode and zone.
      drill_zone:
        type: str
        default: ""
        description: The zone of the active region that a zone drill takes down.
      drill_outage_seconds:
        type: int
        default: 30
        description: How long a zone drill's clients run without the zone, from 15 to 600.
      drill_boot_seconds:
        type: int
        default: 900
        description: How long a drill waits for a host that it has powered on.
      drill_regions:
        type: dict
        default: {}
        description: For a zone drill, the inventory's regions.
      drill_edges:
        type: dict
        default: {}
        description: For a zone drill, each region's edges with zone, host and public address.
      drill_health_urls:
        type: list
        elements: str
        default: []
        description: The URLs at which this host reaches its own edge.
      drill_fallback_urls:
        type: dict
        default: {}
        description: By mode, where the lost zone's clients reconnect; empty for another zone's edge.
      drill_remove_keys_of:
        type: str
        default: all
        choices: [all, run]
        description: Whose keys `remove_keys` deletes, those of all runs in the evidence directory or only this run's.
      drill_defer_key_removal:
        type: bool
        default: false
        description: >-
          Whether `client` leaves its keys for `remove_keys`, as it must until the other region's unreplicated writes
          have been compared.
  preflight: *main
  credentials:
    short_description: >-
      Check that the control machine has the client token and the CA certificate, and reaches the service
    options:
      drill_ca_file: *ca_file
      drill_authorization_file: *authorization_file
      drill_credentials:
        type: list
        elements: str
        default: [token, ca]
        choices: [token, ca]
        description: Which files must exist before the run. A run that issues a new token needs only the CA certificate.
      drill_credentials_required:
        type: bool
        default: true
        description: Whether a missing file stops the run. If false, it is a warning.
      drill_edge_addresses:
        type: list
        elements: str
        default: []
        description: >-
          Public addresses of the edges of all regions; empty to skip the check that one of them can be reached.
      drill_edge_port:
        type: int
        default: 5001
        description: The edges' port for CP mode.
      drill_route_required:
        type: str
        default: none
        choices: [none, service, edges]
        description: >-
          What the control machine must reach, or the run stops. With service, drill_urls is enough, which may be a load
          balancer. With none, a missing route is a warning, and `client` does nothing. Drills require service.
  setup: *main
  finish: *main
  start: *main
  client: *main
  times: *main
  timed: *main
  end: *main
  replay: *main
  beside: *main
  judge: *main
  zone_plan: *main
  zone_down: *main
  zone_measure: *main
  zone_up: *main
  standby:
    short_description: Internal. Refuse a region drill unless the standby could take over
    options: *options
  remove_keys:
    short_description: Internal. Delete the keys that probes have written
    options: *options
  tunnel:
    short_description: Internal. Refuse a partition that would cut the drill's own SSH connection
    options: {}
