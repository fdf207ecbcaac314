argument_specs:
  main: &main
    short_description: The measuring client of a drill, and its fault
    options:
      drill_directory:
        type: path
        required: true
        description: Where the probe's file goes, on the control machine.
      drill_fault:
        type: str
        default: none
        choices: [power, partition, none]
        description: What happens to the region that serves.
      drill_power_off_command:
        type: str
        default: ""
        description: Command of the control machine that takes the power from the hosts it is given as arguments; empty where that cannot be done.
      drill_hosts:
        type: list
        elements: str
        default: []
        description: Hosts to which it happens.
      drill_urls:
        type: dict
        required: true
        description: The public address of each face, cp and ap, as clients use it.
      drill_resolvers:
        type: list
        elements: str
        default: []
        description: Name servers that the client asks; empty for the machine's own.
      drill_ca_file: &ca_file
        type: path
        required: true
        description: The CA that signed the edges' certificates.
      drill_authorization_file: &authorization_file
        type: path
        required: true
        description: File with a token of the role write whose rate is not limited.
      drill_writes_per_second:
        type: int
        default: 50
        description: Writes of the client, on each face.
      drill_reads_per_second:
        type: int
        default: 10
        description: Reads of the client, on each face.
      drill_seconds:
        type: int
        default: 600
        description: After so long the client ends by itself, whatever happens.
      drill_replay_file:
        type: path
        default: ""
        description: What `holdfast region compare` found, for the entry point replay.
      drill_replay_urls:
        type: dict
        default: "{{ drill_urls }}"
        description: An address of each face, cp and ap, of the region that serves, wherever the public names lead.
      drill_extracts_directory:
        type: path
        default: ""
        description: Directory on the control machine with extracts of backups, for the entry point beside.
      drill_face:
        type: str
        default: cp
        choices: [cp, ap]
        description: The face that they are of.
      drill_region:
        type: str
        default: ""
        description: The region that serves, and that they are of.
      drill_epoch:
        type: int
        default: 0
        description: Its region epoch.
      drill_zones:
        type: list
        elements: dict
        default: []
        description: The edges that the entry point judge asks.
        options:
          zone: {type: str, required: true, description: Name of the zone.}
          cp: {type: str, required: true, description: The CP face at its edge.}
          ap: {type: str, required: true, description: The AP face at its edge.}
      drill_changed:
        type: list
        elements: str
        default: []
        description: Zones of these that it judges; empty for the first look, which later ones are held against.
      drill_judge_seconds:
        type: int
        default: 10
        description: How long it reads and writes, 15 requests a second on each face of each zone.
  preflight: *main
  credentials:
    short_description: The control machine has the client's token and the CA certificate, or the run stops
    options:
      drill_ca_file: *ca_file
      drill_authorization_file: *authorization_file
      drill_credentials:
        type: list
        elements: str
        default: [token, ca]
        choices: [token, ca]
        description: Which files must exist before the run. One that issues a new token needs only the CA certificate.
      drill_credentials_required:
        type: bool
        default: true
        description: Whether a missing file stops the run. If false, it is a warning.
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
