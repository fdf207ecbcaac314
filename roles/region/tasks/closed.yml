# Checks on this region's own hosts that it is not serving, since the other region may be unable to see them. Sets
# region_unused_epoch to an epoch above all that they have seen.
- name: Read whether this region is serving
  holdfast_command:
    argv: "{{ __region_open_plan }}"
    timeout_seconds: 60
  register: __region_open_run
  changed_when: false
  check_mode: false
  failed_when: false  # the assertion below needs a result from only one host

- name: Parse the result
  ansible.builtin.set_fact:
    __region_open_state: "{{ __region_open_run.stdout | from_json if __region_open_run.rc in [0, 6] else {} }}"

- name: Check that this region is not serving
  ansible.builtin.assert:
    that: >-
      __region_open_states | selectattr('serves') | length == 0
      and (__region_open_states | length > 0 or region_accept_unreached | bool)
    fail_msg: >-
      {{ region ~ ' is serving' if __region_open_states
      else 'No host in ' ~ region ~ ' can tell whether it is serving' }}. Nothing was changed.
      {{ 'If ' ~ region_other ~ ' cannot see it, fix the network between the regions. To promote '
      ~ region_other ~ ' instead, use runbooks/dr_failover.yml -e to=' ~ region_other if __region_open_states
      else 'Run `holdfast health` there. If it serves no clients, add -e accept_unfenced=' ~ region }}.
    quiet: true
  run_once: true

- name: Choose an epoch that is unused here
  ansible.builtin.set_fact:
    region_unused_epoch: >-
      {{ __region_open_states | map(attribute='epoch') | max | default(0, true) if __region_open_states else 0 }}
