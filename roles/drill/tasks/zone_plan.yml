# For all zones' hosts. Sets drill_zone_target, drill_zone_steps and drill_isolation_seconds, or refuses. Changes
# nothing.
- name: Check that the zone can be powered off and on
  ansible.builtin.assert:
    that: drill_fault != 'power' or (drill_power_off_command != '' and drill_power_on_command != '')
    fail_msg: >-
      fault=power needs drill_power_off_command and drill_power_on_command in the inventory: commands that take host
      names as arguments. Set both, or use -e fault=partition.
    quiet: true
  run_once: true

- name: Check the length of the outage
  ansible.builtin.assert:
    that: 15 <= drill_outage_seconds | int <= 600
    fail_msg: "drill_outage_seconds is {{ drill_outage_seconds }}. Give 15 to 600 seconds."
    quiet: true
  run_once: true

# A zone that has just come back, as after a drill, may hand its requests over for a minute. Those in flight to the
# drilled zone would fail. A handover that lasts longer is part of what the drill measures.
- name: Wait up to 90 seconds for handovers to end
  ansible.builtin.uri:
    url: "{{ item }}/health"
    validate_certs: false  # the host's own edge, whose certificate may be for another name
    use_proxy: false
    timeout: 5
  loop: "{{ drill_health_urls }}"
  register: __drill_handover
  failed_when: false  # the plan reports an edge that failed
  until: "'handover' not in __drill_handover.server_timing | default('') or __drill_handover.attempts > 30"
  retries: 31
  delay: 3

- name: Read the nodes' status from each zone
  ansible.builtin.command: holdfast region status
  register: __drill_status
  changed_when: false
  failed_when: false  # the plan reports a host that failed
  check_mode: false

- name: Read the health of each zone's edge
  ansible.builtin.import_tasks: edge_health.yml

- name: Share the results with the other hosts
  ansible.builtin.set_fact:
    __drill_zone_report:
      status: "{{ __drill_status }}"
      edges: "{{ __drill_health.results }}"

- name: Plan the drill
  ansible.builtin.set_fact:
    drill_zone_target: >-
      {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, '__drill_zone_report')))
         | drill_zone_plan(drill_zone | string, drill_regions, drill_edges, drill_fallback_urls) }}
    drill_isolation_seconds: "{{ __drill_fault_limit_seconds }}"
  run_once: true

- name: Check that the region can do without the zone
  ansible.builtin.assert:
    that: drill_zone_target.refusal == ''
    fail_msg: "{{ drill_zone_target.refusal }}."
    quiet: true
  run_once: true

- name: Check that SSH would outlast a partition
  ansible.builtin.import_tasks: tunnel.yml
  when: drill_fault == 'partition' and inventory_hostname == drill_zone_target.host

- name: Describe the plan
  ansible.builtin.set_fact:
    drill_zone_steps:
      - >-
        {{ 'Power off' if drill_fault == 'power' else 'Isolate' }} {{ drill_zone_target.host }} (zone {{ drill_zone }}
        of {{ drill_zone_target.region }}), measure for {{ drill_outage_seconds | int }} s, read back every write, and
        bring it back
      - "Meanwhile only {{ drill_zone_target.left | join(', ') }} serve, and alerts are silenced"
      - >-
        A failure or Ctrl-C brings it back. If this machine dies, {{ 'power the host on yourself'
        if drill_fault == 'power' else 'the isolation ends by itself within ' ~ drill_isolation_seconds ~ ' s' }}
  run_once: true
