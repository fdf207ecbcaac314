__slow_program:
  - env
  - "PYTHONPATH={{ playbook_dir }}/../app/src"
  - "{{ ansible_playbook_python }}"
  - -m
  - holdfast
  - slow
  - --of-hosts
  - --round-trip-ms={{ slow_round_trip_ms | int }}

# The measurements by host: null if it returned none or dropped out of the run.
__slow_results: >-
  {{ dict(ansible_play_hosts
  | zip(ansible_play_hosts | map('extract', hostvars, '__slow_result') | map('default', {}) | map('stdout_json'))) }}
__slow_input:
  hosts: "{{ dict(ansible_play_hosts_all | product([none])) | combine(__slow_results) }}"
  client: "{{ slow_client }}"

# Planned containers that are not in the expected state.
__slow_wrong: "{{ __slow_now | container_problems(slow_plan.nodes + slow_plan.replicas, stopped=slow_out is truthy) }}"
