# Checks on this region's own hosts that it is not serving, since the other region may be unable to see them. Sets __region_closed_below to an epoch above all
# that they have seen.
- name: Read whether this region is serving
  holdfast_command:
    argv: "{{ __region_open_plan }}"
    timeout_seconds: 60
  register: __region_open_said
  changed_when: false
  check_mode: false
  failed_when: false  # a host that cannot say it is no answer, and the assertion below needs one

- name: Parse the result
  ansible.builtin.set_fact:
    __region_said: "{{ __region_open_said.stdout | from_json if __region_open_said.rc in [0, 6] else {} }}"

- name: Check that this region is not serving
  ansible.builtin.assert:
    that: __region_all_said | selectattr('serves') | length == 0 and (__region_all_said | length > 0 or region_accept_unreached | bool)
    fail_msg: >-
      {{ region ~ ' is serving' if __region_all_said else 'No host in ' ~ region ~ ' can tell whether it is serving' }}. Nothing was changed. {{ 'If ' ~
      region_other ~ ' cannot see it, fix the network between the regions. To promote ' ~ region_other ~ ' instead, use runbooks/dr_failover.yml -e to=' ~
      region_other if __region_all_said else 'Run `holdfast health` there. If it serves no clients, add -e accept_unfenced=' ~ region }}.
    quiet: true
  run_once: true

- name: Choose an epoch that is unused here
  ansible.builtin.set_fact:
    __region_closed_below: "{{ __region_all_said | map(attribute='epoch') | max | default(0, true) if __region_all_said else 0 }}"
