# The standby region takes over from a region that is lost, or that must not go on serving.
#
# When to use: the active region does not serve and will not for minutes, or what it serves is wrong. One zone away is no reason: the others go on.
# When not to use: both regions are well. dr_failback.yml moves the service without losing a write.
# Users see: refused writes and reads until it is done. Acknowledged writes that had not reached this region are lost; Confirm says how many seconds at most.
# Duration: under a minute; the targets are an RTO of 15 and an RPO of 5 minutes.
# Inverse: dr_failback.yml
# Command: ansible-playbook runbooks/dr_failover.yml -i inventories/<env> -e to=west -e 'reason="east lost power at 03:10"'
#
# More arguments: accept_data_loss=<600 or 10m> when the median replica is further behind than the RPO; accept_unfenced=<region> when hosts of the old
# region cannot be reached, so that they may still answer whoever reaches them; without=<node or host>,... for nodes of the new region that are not promoted;
# dns_failover_epoch=<number> if a name server asks for it, because the names were moved under a higher epoch;
# confirm=<region> where nobody sits at a terminal; drill=true fault=power|partition|none to measure it, where the inventory allows drills.

# A failed phase ends the run on all hosts, and changes made before phase 5 are rolled back: see plugins/ansible_patches/runbook_gate.py.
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
            say: "to is '{{ to | default('') }}'. Name the region that takes over: -e to={{ regions_there | join(' or -e to=') }}."
          - right: "{{ fault | default('none') in ['power', 'partition', 'none'] }}"
            say: "fault is '{{ fault | default('') }}'. It is for drills: -e fault=power, partition or none."
          - right: "{{ accept_data_loss | default(0) | duration_seconds is number }}"
            say: "accept_data_loss is '{{ accept_data_loss | default('') }}'. Say how much may be lost, in seconds or with a unit: -e accept_data_loss=10m."

- name: "1 Open: take the lock"
  hosts: region_{{ to | default('') }}
  become: true
  tags: always
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: open}

- name: "1 Open: start the drill, if any"
  hosts: &lost zones:!region_{{ to | default('*', true) }}
  become: true
  any_errors_fatal: true
  tags: always
  vars: {drill_hosts: "{{ ansible_play_hosts_all }}", drill_fault: "{{ fault | default('none') }}"}
  tasks:
    - name: Set up the drill
      ansible.builtin.include_role: {name: drill, tasks_from: setup}
      when: drill | default(false) | bool and not ansible_check_mode

- name: "2 Preflight: plan the failover"
  hosts: region_{{ to | default('') }}
  become: true
  tags: always
  tasks:
    - name: Check the client's token and CA certificate; an outage does not wait for them
      ansible.builtin.import_role: {name: drill, tasks_from: credentials}
      vars: {drill_credentials_required: false}

    - name: Assert that the region can take over, and under which epoch
      ansible.builtin.import_role: {name: region, tasks_from: plan}

    - name: Record the plan for the other hosts
      ansible.builtin.set_fact: {plan: "{{ __region_plan }}"}
      delegate_to: localhost
      delegate_facts: true
      run_once: true

- name: "2 Preflight: check DNS"
  hosts: name_servers
  become: true
  any_errors_fatal: true
  tags: always
  vars: &names {dns_failover_region: "{{ to }}", dns_failover_epoch: "{{ hostvars.localhost.plan.epoch }}"}
  tasks:
    - name: Skip name servers that are down
      ansible.builtin.import_role: {name: dns_failover, tasks_from: reach}

    - name: Check that the name server would accept the DNS change
      ansible.builtin.import_role: {name: dns_failover, tasks_from: check_point}

    - name: Record the name servers that answer as a group
      ansible.builtin.group_by: {key: name_servers_reached}

- name: "3 Confirm: review the plan"
  hosts: region_{{ to | default('') }}
  become: true
  tags: always
  vars: {plan: "{{ hostvars.localhost.plan }}"}
  tasks:
    - name: Show the plan and have the region typed
      ansible.builtin.import_role: {name: evidence, tasks_from: confirm}
      vars:
        evidence_name: "{{ to }}"
        evidence_plan: "{{ ['close ' ~ region_other ~ '; then ' ~ to ~ ' serves, under region epoch ' ~ plan.epoch] + plan.loss + plan.behind }}"

# Without any_errors_fatal: where one host cannot be closed, the others are closed all the same.
- name: "4 Prepare: fence the old region"
  hosts: *lost
  become: true
  tags: always
  vars:
    region_epoch: "{{ hostvars.localhost.plan.epoch }}"
    region_reason: "{{ reason }}"
    region_accept_unreached: "{{ accept_unfenced | default('') == region or (drill | default(false) | bool and fault | default('') == 'power') }}"
  tasks:
    - name: Go on with the hosts of the old region that answer
      ansible.builtin.import_role: {name: region, tasks_from: reach}

    - name: Close the zone
      block:
        - name: Record how it is opened again, if it is open
          ansible.builtin.import_role: {name: region, tasks_from: remember}

        - name: Write the higher epoch into the old region's guards
          ansible.builtin.import_role: {name: region, tasks_from: fence}

        - name: Close the edge
          ansible.builtin.import_role: {name: edge, tasks_from: fence}

        - name: Stop the service
          ansible.builtin.import_role: {name: app, tasks_from: stop}
      rescue:
        - name: Assert that a host which could not be closed is known not to serve
          ansible.builtin.assert:
            that: region_accept_unreached | bool
            fail_msg: "This host answers, but cannot be closed. Take its power, and run this again with -e accept_unfenced={{ region }}."
            quiet: true

- name: "5 Switch: DNS"
  hosts: name_servers_reached
  become: true
  any_errors_fatal: true
  tags: always
  vars: *names
  tasks:
    - name: Move the public names
      ansible.builtin.import_role: {name: dns_failover, tasks_from: point}

- name: "5 Switch: promote replicas"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  tags: always
  vars: {region_epoch: "{{ hostvars.localhost.plan.epoch }}", region_reason: "{{ reason }}", redis_node_without: "{{ region_without }}"}
  tasks:
    - name: Renew the lock before what cannot be taken back
      ansible.builtin.import_role: {name: evidence, tasks_from: record}

    - name: Make the nodes primaries
      ansible.builtin.import_role: {name: redis_node, tasks_from: promote}

    - name: Let the region serve
      ansible.builtin.import_role: {name: region, tasks_from: promote}

- name: "6 Verify: test as a client"
  hosts: region_{{ to | default('') }}
  become: true
  tags: always
  vars: {next_step: "have playbooks/verify.yml say whether all is well; {{ to }} has taken over, so this need not be run again"}
  tasks:
    - name: Read and write as a client, through the public names
      ansible.builtin.include_role: {name: drill, tasks_from: client}
      when: __drill_missing | length == 0

- name: "8 Close: release the lock"
  hosts: region_{{ to | default('') }}
  become: true
  tags: always
  vars: {next_step: "have playbooks/verify.yml say whether all is well; {{ to }} has taken over, so this need not be run again"}
  tasks:
    - name: Finish the drill
      ansible.builtin.include_role: {name: drill, tasks_from: finish}
      when: drill | default(false) | bool and not ansible_check_mode

    - name: Say that the switch was not verified
      ansible.builtin.debug:
        msg: >-
          WARNING: switched, not verified. {{ to }} has taken over, but no client has read or written, for lack of {{ __drill_missing | join(' and ') }}.
          Run `sudo holdfast health` on a host of {{ to }}, and check an application.
      run_once: true
      when: __drill_missing | length > 0 and not ansible_check_mode

    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
      vars:
        evidence_facts: "{{ {'outcome': 'switched, not verified'} if __drill_missing else {} }}"
