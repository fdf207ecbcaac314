__slow_program:
  - env
  - "PYTHONPATH={{ playbook_dir }}/../app/src"
  - "{{ ansible_playbook_python }}"
  - -m
  - holdfast
  - slow
  - --of-hosts
  - --round-trip-ms={{ slow_round_trip_ms | int }}

# What every host of the play has measured; null of one that said nothing, or has left the run.
__slow_told: >-
  {%- set told = dict(ansible_play_hosts_all | product([none])) -%}
  {%- for host, look in ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__slow_look')) -%}
  {%- set _ = told.update({host: look.stdout | from_json if look.stdout | default('') is match('{') else none}) -%}
  {%- endfor -%}
  {{ {'hosts': told, 'client': slow_client} }}

# Containers of the part that are not as they should be. A replicator has no state but that it runs, and a node votes only where its region serves.
__slow_wrong: >-
  {%- set wrong = [] -%}
  {%- set now = __slow_now.stdout | from_json if __slow_now.stdout | default('') is match('{') else {'states': {}} -%}
  {%- for name in __slow_plan.nodes + __slow_plan.replicas -%}
  {%- set state = now.states[name] | default('gone') -%}
  {%- set right = ['stopped'] if slow_out else ['ready', 'votes'] + (['runs'] if name is match('app_replicate') or not now.serves | default(true) else []) -%}
  {%- if state not in right -%}{%- set _ = wrong.append(name ~ ' is ' ~ {'runs': 'not ready yet'}.get(state, state)) -%}{%- endif -%}
  {%- endfor -%}
  {{ wrong }}
