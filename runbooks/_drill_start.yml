# Imported by dr_failover.yml once it holds the lock. Without drill=true, every task is skipped.
#
# A drill checks that the standby could take over within seconds, asks for confirmation, and injects its fault. The
# failover then runs as in a real outage, or with by=agents is left to them. Until phase 5, a failure or Ctrl-C brings
# the old region back.
- name: "1 Open: before a drill, check the standby"
  hosts: region_{{ to | default('') }}
  become: true
  vars: &drill
    drill_hosts: "{{ groups.zones | reject('in', groups['region_' ~ to]) | list }}"
    drill_fault: "{{ fault | default('none') }}"
  tasks:
    - name: Check that the standby could take over
      ansible.builtin.include_tasks: tasks/drill_standby.yml
      when: drill | default(false) | bool

- name: "1 Open: before a drill, check DNS"
  hosts: name_servers
  become: true
  any_errors_fatal: true
  vars:
    dns_failover_region: "{{ to }}"
    dns_failover_epoch: "{{ hostvars.localhost.expected_epoch }}"
  tasks:
    - name: Check that DNS could follow
      ansible.builtin.include_tasks: tasks/drill_dns.yml
      when: drill | default(false) | bool

- name: "1 Open: confirm the drill, if any"
  hosts: region_{{ to | default('') }}
  become: true
  vars: *drill
  tasks:
    - name: Confirm the drill
      ansible.builtin.include_tasks: tasks/drill_confirm.yml
      when: drill | default(false) | bool

- name: "1 Open: start the drill, if any"
  hosts: zones:!region_{{ to | default('*', true) }}
  become: true
  any_errors_fatal: true
  vars: *drill
  tasks:
    - name: Check that every host could be fenced and reopened
      ansible.builtin.include_role:
        name: region
        tasks_from: observe
      when: drill | default(false) | bool and drill_fault != 'power'

    - name: Check that SSH would outlast a partition
      ansible.builtin.include_role:
        name: drill
        tasks_from: tunnel
      when: drill | default(false) | bool and drill_fault == 'partition'

    - name: Set up the drill
      ansible.builtin.include_role:
        name: drill
        tasks_from: setup
      vars:
        firewall_isolation_seconds: 240  # noqa: var-naming[no-role-prefix] - until it is made persistent below
      when: drill | default(false) | bool and not ansible_check_mode

- name: "2 Preflight: with by=agents, leave the failover to them"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  tasks:
    - name: Watch the automatic failover, then continue at Verify
      ansible.builtin.include_tasks: tasks/automatic_drill.yml
      when: failover_by_itself
