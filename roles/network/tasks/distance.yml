- name: Measure the links to the other hosts
  network_links:
    round_trips: "{{ __network_hosts | network_zone_peers(inventory_hostname) }}"
    packets: "{{ __network_hosts | network_packet_peers(inventory_hostname) }}"
  register: __network_links

# Never a refusal: a link that loses large pings may still carry TCP, and a deployment must stay repairable.
- name: Warn of links that drop large packets
  ansible.builtin.debug:
    msg: "WARNING: {{ dict(ansible_play_hosts | zip(__network_limits)) | network_packet_warning }}"
  vars:
    __network_limits: >-
      {{ ansible_play_hosts | map('extract', hostvars) | map(attribute='__network_links.packet_limits', default={}) }}
  run_once: true
  when: __network_limits | select | list | length > 0

- name: Compare the round trips with the inventory
  ansible.builtin.set_fact:
    __network_distance: >-
      {{ __network_hosts | network_distance(__network_measured, network_round_trip_ms | int, __network_may_refuse) }}
  vars:
    __network_measured: >-
      {{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars)
      | map(attribute='__network_links.milliseconds', default={}))) }}
    # Refuse only a new deployment. In a runbook such as recover, or with --limit, empty hosts may belong to an existing
    # one.
    __network_may_refuse: "{{ ansible_limit is undefined and lookup('ansible.builtin.env', 'HOLDFAST_RUN') == '' }}"
  run_once: true

- name: Assert that the zones of a new deployment are close enough
  ansible.builtin.assert:
    that: __network_distance.refusal is undefined
    fail_msg: "{{ __network_distance.refusal | default('') }} Nothing was changed."
    quiet: true
  run_once: true

- name: Warn of the distance between the zones
  ansible.builtin.debug:
    msg: "WARNING: {{ __network_distance.warning }}"
  run_once: true
  when: __network_distance.warning is defined
