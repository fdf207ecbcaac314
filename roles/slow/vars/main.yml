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
__slow_input: >-
  {%- set results = dict(ansible_play_hosts_all | product([none])) -%}
  {%- for host, look in ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__slow_result')) -%}
  {%- set _ = results.update({host: look.stdout | from_json if look.stdout | default('') is match('{') else none}) -%}
  {%- endfor -%}
  {{ {'hosts': results, 'client': slow_client} }}

# Planned containers that are not in the expected state. For replicators, and in a standby region, running is enough.
__slow_wrong: >-
  {%- set wrong = [] -%}
  {%- set now = __slow_now.stdout | from_json if __slow_now.stdout | default('') is match('{') else {'states': {}} -%}
  {%- for name in slow_plan.nodes + slow_plan.replicas -%}
  {%- set state = now.states[name] | default('gone') -%}
  {%- set right = ['stopped'] if slow_out else ['ready', 'votes'] + (['runs'] if name is match('app_replicate') or not now.serves | default(true) else []) -%}
  {%- if state not in right -%}{%- set _ = wrong.append(name ~ ' is ' ~ {'runs': 'not ready yet'}.get(state, state)) -%}{%- endif -%}
  {%- endfor -%}
  {{ wrong }}
