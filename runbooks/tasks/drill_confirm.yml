# For dr_failover.yml: the last steps before a drill's fault, on the standby's hosts.
- name: Check that a name server outlives the fault
  ansible.builtin.assert:
    that: >-
      groups.name_servers_working | default([]) | difference(drill_hosts if drill_fault in ['power', 'partition']
      else []) | length > 0
    fail_msg: >-
      The drill was not started, because no working name server would be left to send clients to {{ to }}.
      Start one outside {{ region_other }}: holdfast-deploy names -i INVENTORY
    quiet: true
  run_once: true
  when: groups.name_servers | default([]) | length > 0

- name: Show what the drill will break and ask for confirmation
  ansible.builtin.import_role:
    name: evidence
    tasks_from: confirm
  vars:
    evidence_name: "{{ to }}"
    evidence_plan: >-
      {{ drill_fault | drill_region_steps(region_other, to, drill_hosts, drill_power_on_command | default('') != '') }}

# Phase 1 continues without hosts that become unreachable, as a real failover must.
- name: Check that the standby has lost no host since the checks
  ansible.builtin.assert:
    that: checked_hosts is subset(ansible_play_hosts)
    fail_msg: >-
      The drill was not started, because {{ checked_hosts | difference(ansible_play_hosts) | join(', ') }} became
      unreachable. Bring the host back, then run the drill again.
    quiet: true
  run_once: true

- name: Have a rollback report a takeover that it came too late to prevent
  ansible.builtin.import_role:
    name: evidence
    tasks_from: undo
  vars:
    evidence_undo:
      - role: region
        tasks_from: still_standby
  when: failover_by_itself
