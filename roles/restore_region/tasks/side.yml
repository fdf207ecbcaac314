# Sets restore_region_side to "restored" if this host's region is active or has an unfinished restore, else to
# "standing_by". Also sets restore_region_active_epoch, the active epoch. Fails unless exactly one region qualifies.
# Changes nothing.
- name: Read the records of earlier restores
  ansible.builtin.command: find {{ __restore_region_records }} -maxdepth 1 -name *.json -exec cat {} +
  register: __restore_region_read
  changed_when: false
  # 1: no earlier restore.
  failed_when: __restore_region_read.rc not in [0, 1]
  check_mode: false

- name: Read the status of both regions
  ansible.builtin.import_tasks: ask.yml

- name: Record this host's region and restore records
  ansible.builtin.set_fact:
    __restore_region_found:
      region: "{{ (__restore_region_status.stdout | from_json).region }}"
      records: "{{ __restore_region_read.stdout_lines | map('from_json') | list }}"

# Merge the records of all the region's hosts, because any of them may have been down when a run ended.
- name: Find an unfinished restore
  ansible.builtin.set_fact:
    __restore_region_unfinished: >-
      {{ __restore_region_records_here | flatten
      | restore_region_unfinished(__restore_region_status.stdout | from_json) }}
  vars:
    __restore_region_records_here: >-
      {{ ansible_play_hosts | map('extract', hostvars, '__restore_region_found')
      | selectattr('region', 'eq', __restore_region_found.region)
         | map(attribute='records') }}

- name: Record whether this host's region is active
  ansible.builtin.set_fact:
    restore_region_side: "{{ 'restored' if __restore_region_mine else 'standing_by' }}"
    restore_region_active_epoch: "{{ (__restore_region_status.stdout | from_json).serving_epoch }}"
  vars:
    __restore_region_mine: >-
      {{ (__restore_region_status.stdout | from_json | region_has_quorum) or __restore_region_unfinished | length > 0 }}

- name: Check that exactly one region is active
  ansible.builtin.assert:
    that: __restore_region_meant | length == 1
    fail_msg: >-
      {{ __restore_region_meant | join(' and ') ~ ' both appear' if __restore_region_meant else 'No region appears' }}
      to be active, but this runbook needs exactly one active region. Nothing was changed.
      Check `holdfast region status`; if the active region is lost, use runbooks/dr_failover.yml.
    quiet: true
  run_once: true  # each host that fails leaves ansible_play_hosts, which would change the result for the next
  vars:
    __restore_region_sides: >-
      {{ ansible_play_hosts | map('extract', hostvars) | selectattr('restore_region_side', 'defined') }}
    __restore_region_meant: >-
      {{ __restore_region_sides | selectattr('restore_region_side', 'eq', 'restored')
      | map(attribute='__restore_region_status.stdout')
         | map('from_json') | map(attribute='region') | unique }}

- name: Run preflight checks
  ansible.builtin.import_tasks: preflight.yml
  # `without` may name hosts of the restored region, which the standby does not have
  when: restore_region_side == 'restored'
