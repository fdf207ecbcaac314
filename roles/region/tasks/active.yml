# Run on the hosts of both regions. Sets region_is_active, and fails unless exactly one region is. Changes nothing.
- name: Read the status of both regions
  ansible.builtin.import_tasks: observe.yml

- name: Record whether this host's region is active
  ansible.builtin.set_fact:
    region_is_active: "{{ region_status | region_has_quorum }}"

- name: Check that exactly one region is active
  ansible.builtin.assert:
    that: __region_active | length == 1
    fail_msg: >-
      {{ __region_active | join(' and ') ~ ' both appear' if __region_active else 'No region appears' }} to be active,
      but this runbook needs exactly one active region. Nothing was changed. Run `holdfast health` for the cause;
      if the active region is lost, use runbooks/dr_failover.yml.
    quiet: true
  run_once: true  # each host that fails leaves ansible_play_hosts, which would change the result for the next
  vars:
    __region_active: >-
      {{ ansible_play_hosts | map('extract', hostvars) | selectattr('region_is_active')
      | map(attribute='region_status.region') | unique }}
