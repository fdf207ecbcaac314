__drill_python:
  - env
  - "PYTHONPATH={{ role_path | realpath }}/../../app/src"
  - "{{ ansible_playbook_python }}"
  - -m
  - holdfast
__drill_processes: ["{{ ansible_playbook_python }}", -IS, "{{ role_path }}/files/processes.py"]
__drill_file: "{{ drill_directory }}/probe.jsonl"
__drill_client_arguments: >-
  {{ ['--ca-file', drill_ca_file, '--token-file', drill_authorization_file]
  + drill_resolvers | map('regex_replace', '^', '--resolver=') }}
__drill_run: >-
  {{ __drill_python + ['probe', 'run', '--target', 'cp/cp=' ~ drill_urls.cp, '--target', 'ap/ap=' ~ drill_urls.ap]
  + __drill_client_arguments }}
__drill_replay_urls: ["--url-cp", "{{ drill_replay_urls.cp }}", "--url-ap", "{{ drill_replay_urls.ap }}"]
# Prints the write outcomes of each mode, and exits with 1 unless every write was accepted.
__drill_all_accepted:
  - "{{ ansible_playbook_python }}"
  - -c
  - |
    import json, sys
    faces = {mode: face["operations"]["write"] for mode, face in json.load(sys.stdin)["modes"].items()}
    print({mode: writes["outcomes"] for mode, writes in faces.items()})
    sys.exit(0 if all(writes["accepted"] and writes["availability"] == 1.0 for writes in faces.values()) else 1)
__drill_times_file: "{{ drill_directory }}/times.jsonl"
__drill_recovery: >-
  Run holdfast-deploy move-state on the machine that deployed this inventory and pull the result, or give other files:
  -e drill_authorization_file=<file with a write token that has no rate limit>,
  -e drill_ca_file=<CA certificate; every zone host has it as /etc/holdfast/tls/app/ca.pem>.
__drill_cut_off: "{{ 'localhost' | extract(hostvars, '__drill_no_route') | default(false) }}"
__drill_route_problem: >-
  the control machine reaches no edge ({{ drill_edge_addresses | join(', ') }}, port {{ drill_edge_port | int }}).
  A jump host carries only SSH. Set each host's public_address and allow this machine in your security groups
  (holdfast-deploy ports), or run from a machine in the hosts' network.

# If the control machine dies, both the end of a network fault and a page must follow within five minutes. Alertmanager
# can take a minute to notice that a silence has expired.
__drill_fault_limit_seconds: 240
__drill_silence_seconds: 180

# The settings that differ in a zone drill, which is recognized by the fact from zone_plan.yml.
__drill_is_zone_drill: "{{ drill_zone_target is defined }}"
__drill_measuring_run: >-
  {{ __drill_python + ['probe', 'run'] + drill_zone_target.probe_options + __drill_client_arguments
  if __drill_is_zone_drill else __drill_run }}
__drill_writers: "{{ drill_zone_target.writers if __drill_is_zone_drill else ['cp-cp', 'ap-ap'] }}"
__drill_fault_record: >-
  {{ {'kind': drill_fault} | combine({'zone': drill_zone | string} if __drill_is_zone_drill else {}) }}
# AP reports stale answers for as long as a zone is down, so waiting for fresh ones would be in vain.
__drill_verify_wait_seconds: "{{ 5 if __drill_is_zone_drill else 120 }}"
