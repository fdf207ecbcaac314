# A region that came back becomes the standby of the one that serves.
#
# When to use: after dr_failover.yml, when the old region is in order again and the service shall stay where it is; or when dr_failback.yml was ended in its
# last steps. Until then a loss of the serving region loses the data.
# When not to use: the service shall move back at once (dr_failback.yml does this and moves), or a host of either region is down: all must answer.
# Users see: nothing.
# Duration: half a minute, and the time in which the region's nodes are filled anew.
# Inverse: dr_failover.yml
# Command: ansible-playbook runbooks/dr_follow.yml -i inventories/<env> -e to=east -e 'reason="east has power again and shall stand by"'
#
# What only the returned region holds is exported first, as in dr_failback.yml: replay=safe or replay=none. confirm=<region> where nobody sits at a terminal.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars: {regions_there: "{{ groups | select('match', '^region_') | map('regex_replace', '^region_', '') | list }}"}
  tasks:
    - name: Assert that the run has what it needs, before any host is touched
      ansible.builtin.import_role: {name: evidence, tasks_from: arguments}
      run_once: true
      vars:
        evidence_arguments:
          - right: "{{ to | default('') in regions_there }}"
            say: "to is '{{ to | default('') }}'. Name the region that comes back, and follows then: -e to={{ regions_there | join(' or -e to=') }}."
          - right: "{{ replay | default('') in ['', 'safe', 'none'] }}"
            say: "replay is '{{ replay | default('') }}'. Give -e replay=safe or -e replay=none, or leave it out."

- name: "1 Open: take the lock"
  hosts: zones
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: open}

- name: "2 Preflight: check the active region"
  hosts: zones:!region_{{ to | default('*', true) }}
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Check the client's token and CA certificate
      ansible.builtin.import_role: {name: drill, tasks_from: credentials}
      when: replay | default('') == 'safe'

    - name: Assert that this region serves, and the other does not
      ansible.builtin.import_role: {name: region, tasks_from: serves}

    - name: Record the epoch for the other hosts
      ansible.builtin.set_fact: {serving_epoch: "{{ __region_seen.epoch }}"}
      delegate_to: localhost
      delegate_facts: true
      run_once: true

- name: "3 Confirm: review the plan"
  hosts: region_{{ to | default('') }}
  become: true
  tags: always
  tasks:
    - name: Show the plan and have the region typed
      ansible.builtin.import_role: {name: evidence, tasks_from: confirm}
      vars:
        evidence_name: "{{ to }}"
        evidence_plan:
          - "export what only {{ to }} holds, then REPLACE its nodes' data by that of {{ region_other }}"
          - "{{ region_other }} goes on serving"

- name: "4 Prepare: export unreplicated writes"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Let the region back, closed, and export what only it holds
      ansible.builtin.import_role: {name: region, tasks_from: come_back}
      vars: {region_epoch: "{{ hostvars.localhost.serving_epoch }}", region_reason: "{{ reason }}"}

- name: "5 Switch: start replication"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Renew the lock before what cannot be taken back
      ansible.builtin.import_role: {name: evidence, tasks_from: record}

    - name: Make the nodes follow their namesakes, one after the other
      ansible.builtin.import_role: {name: redis_node, tasks_from: follow}

- name: "6 Verify: check replication"
  hosts: region_{{ to | default('') }}
  become: true
  tags: always
  tasks:
    - name: Assert that the region has what the other has
      ansible.builtin.import_role: {name: region, tasks_from: plan}
      vars: {region_planned: true}
      when: not ansible_check_mode

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
