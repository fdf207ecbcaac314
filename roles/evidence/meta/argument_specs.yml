argument_specs:
  main: &main
    short_description: Lock and record a run of a runbook
    options:
      evidence_directory:
        type: path
        required: true
        description: Directory on the control machine that holds a subdirectory for each run.
      evidence_drills_allowed:
        type: bool
        default: false
        description: Whether runbooks may run as drills, which inject real faults.
      evidence_reason:
        type: str
        default: "{{ reason | default('') }}"
        description: Why the runbook is being run (-e reason=...).
      evidence_drill:
        type: bool
        default: "{{ drill | default(false) }}"
        description: Whether this run is a drill (-e drill=true).
      evidence_take_over_lock:
        type: str
        default: "{{ take_over_lock | default('') }}"
        description: Holder of the lock to take over, as named in the error message (-e take_over_lock=...).
      evidence_confirmed:
        type: str
        default: "{{ confirm | default('') }}"
        description: The answer to the confirmation prompt, for runs without a terminal (-e confirm=...).
      evidence_run_directory:
        type: path
        default: "{{ evidence_directory }}/{{ evidence_current_run.name | default('none') }}"
        description: This run's directory, for files that a runbook saves beside record.json. Read-only.
      evidence_allows_failover:
        type: bool
        default: false
        description: Whether automatic failover stays active while this run holds the lock.
      evidence_lock_file:
        type: path
        default: /etc/holdfast/runbook.lock
        description: Path of the lock file on each host of the play that opens the run.
      evidence_lock_stale_seconds:
        type: int
        default: 1800
        description: >-
          Seconds without a heartbeat after which anyone may take the lock over.
          Must exceed the longest phase, because phases renew it.
      evidence_pause_seconds:
        type: int
        default: 0
        description: >-
          How long the lock of a run that has changed nothing pauses automatic failover; 0 for no limit.
          With a witness, the runbooks set 300.
      evidence_metrics_hosts:
        type: list
        elements: str
        default: []
        description: >-
          Inventory names of the hosts that publish drill metrics through node_exporter's textfile collector.
          Updated after each drill.
      evidence_metrics_directory:
        type: path
        default: /var/lib/prometheus/node-exporter
        description: The textfile collector's directory, created if missing. The default is that of Debian's package.
      evidence_addresses:
        type: list
        elements: str
        default: []
        description: The zones' public addresses. A report uses them to tell this deployment's runs from others.
      evidence_records_hosts:
        type: list
        elements: str
        default: []
        description: >-
          Inventory names of the hosts that keep the team's run records and drill reports. Updated after each run.
      evidence_records_directory:
        type: path
        default: /var/lib/holdfast-records
        description: Where those hosts keep them.
      evidence_operators_directory:
        type: path
        default: "{{ baseline_operators_directory | default('') }}"
        description: Directory on the control machine whose files NAME.pub give a name to the SSH key in a record.
      evidence_reinstated_tokens: &reinstated_tokens
        type: list
        elements: str
        default: "{{ reinstated_tokens | default([]) }}"
        description: Revoked tokens that may be deployed again, each as the NAME:FINGERPRINT that the refusal shows.
      evidence_accept_stale_checkout: &accept_stale_checkout
        type: bool
        default: "{{ accept_stale_checkout | default(false) }}"
        description: Whether to deploy from a checkout that lacks the last deployment (-e accept_stale_checkout=true).
      evidence_facts:
        type: dict
        default: {}
        description: Facts to add to the record, by name.
      evidence_fault:
        type: dict
        default: {}
        description: The injected fault, with `kind` (power, partition, link, none) and `at` (UTC, ISO 8601).
      evidence_measured:
        type: dict
        default: {}
        description: Client-side measurements, as `rto_seconds`, `rpo_seconds` and `lost_acked_writes`.
      evidence_targets:
        type: dict
        default:
          rto_seconds: 900
          rpo_seconds: 300
        description: RTO and RPO targets in seconds. A drill that exceeds them fails in phase 8 Close.
  open: *main
  idle: *main
  preflight: *main
  renew: *main
  record: *main
  close: *main
  share: *main
  checkout: &checkout
    short_description: Check the inventory's checkout against the last deployment, and with `deployed` record it
    options:
      evidence_reinstated_tokens: *reinstated_tokens
      evidence_accept_stale_checkout: *accept_stale_checkout
  deployed: *checkout
  confirm:
    short_description: Show the plan and ask for confirmation
    options:
      evidence_name:
        type: str
        required: true
        description: What the operator must type, such as the name of the target region.
      evidence_plan:
        type: list
        elements: str
        required: true
        description: Lines that say what will happen and what would be lost.
  arguments:
    short_description: Check a runbook's arguments
    options:
      evidence_arguments:
        type: list
        elements: dict
        default: []
        description: >-
          One item per check. `right` is whether the argument is valid; `say` is the error message, which shows how to
          pass it.
  undo:
    short_description: Register rollback steps for a failure before phase 5 Switch
    options:
      evidence_undo:
        type: list
        elements: dict
        default: []
        description: >-
          Entry points that undo the next step, each with `role`, `tasks_from` and `vars`. They run in reverse order.
          With `always: true` a step also runs after Switch has begun, or after an interruption;
          with `first: true` it runs before the others; with `serial: 1` it runs on one host at a time.
  collect:
    short_description: Download the records of automatic failovers and scheduled restore tests from a host
    options: {}
  lock_deployment:
    short_description: Internal. Take the deployment lock for the rest of the playbook
    options:
      evidence_deployment_hosts:
        type: list
        elements: str
        required: true
        description: The hosts to lock, in the same order for every run.
      evidence_deployment_yields:
        type: bool
        default: true
        description: Whether a runbook's lock stops the deployment.
  renew_deployment:
    short_description: Internal. Renew the deployment lock, or fail if it is lost or a runbook has started
    options: {}
  unlock_deployment:
    short_description: Internal. Release the deployment lock before the playbook ends
    options: {}
