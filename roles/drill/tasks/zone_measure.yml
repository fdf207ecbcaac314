# With fault=power these tasks contact no host, because the zone's host is off.
- name: Let the clients run without the zone, a minute at a time
  ansible.builtin.include_tasks: zone_wait.yml
  loop: "{{ range(0, drill_outage_seconds | int, 60) | list }}"
  loop_control:
    loop_var: __drill_elapsed_seconds

- name: Read back every write through the other zones, and evaluate
  ansible.builtin.import_tasks: end.yml

- name: Connect to the lost zone's edge
  network_connect:
    targets: ["{{ drill_zone_target.edge }}"]
  register: __drill_lost_edge
  delegate_to: localhost
  become: false

- name: Check that the zone stayed down during the read-back
  ansible.builtin.assert:
    that: "'open' not in __drill_lost_edge.answers.values()"
    fail_msg: >-
      Zone {{ drill_zone }} came back before the read-back ended, so it may have supplied writes that the other zones
      lacked. Repeat the drill.
    quiet: true
