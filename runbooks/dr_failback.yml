# A region comes back and serves again, without losing a write: it follows the region that serves now, and then takes over from it as planned.
#
# When to use: after dr_failover.yml, when the old region is in order again; and for a planned move of the service to the standby region.
# When not to use: the region that serves now is lost or wrong (dr_failover.yml), or a host of either region is down: all must answer.
# Users see: refused writes and reads for some seconds while the service moves. No acknowledged write is lost.
# Duration: a minute, and the time in which the region's nodes are filled anew (a minute for each few GB).
# Inverse: dr_failback.yml
# Command: ansible-playbook runbooks/dr_failback.yml -i inventories/<env> -e to=east -e 'reason="east has power again"'
#
# What only the returned region holds (acknowledged before the fail-over, and never arrived) is exported into the evidence before it is overwritten. If there is
# any, the run stops and says how many; run it again with -e replay=safe (write back what nothing has touched since) or -e replay=none.
# More: confirm=<region> where nobody sits at a terminal; drill=true to measure it, if allowed; dns_failover_epoch=<number> if a name server asks.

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
            say: "to is '{{ to | default('') }}'. Name the region that comes back, and serves then: -e to={{ regions_there | join(' or -e to=') }}."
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

    - name: Set up the drill
      ansible.builtin.include_role: {name: drill, tasks_from: setup}
      when: drill | default(false) | bool and not ansible_check_mode

- name: "2 Preflight: check the active region"
  hosts: zones:!region_{{ to | default('*', true) }}
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Check the client's token and CA certificate
      ansible.builtin.import_role: {name: drill, tasks_from: credentials}

    - name: Assert that this region serves, and the other does not
      ansible.builtin.import_role: {name: region, tasks_from: serves}

    - name: Record the epoch for the other hosts
      ansible.builtin.set_fact: {serving_epoch: "{{ __region_seen.epoch }}"}
      delegate_to: localhost
      delegate_facts: true
      run_once: true

- name: "2 Preflight: check DNS"
  hosts: name_servers
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Assert that every name server answers, and the same
      ansible.builtin.import_role: {name: dns_failover, tasks_from: verify}

    - name: Check that the name server would accept the DNS change
      ansible.builtin.import_role: {name: dns_failover, tasks_from: check_point}
      vars: {dns_failover_region: "{{ to }}", dns_failover_epoch: "{{ hostvars.localhost.serving_epoch | int + 1 }}"}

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
          - "then {{ region_other }} refuses, {{ to }} takes over when it has everything, and {{ region_other }} follows it"

- name: "4 Prepare: resync the returning region"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Let the region back, closed, and export what only it holds
      ansible.builtin.import_role: {name: region, tasks_from: come_back}
      vars: {region_epoch: "{{ hostvars.localhost.serving_epoch }}", region_reason: "{{ reason }}"}

    - name: Make the nodes follow their namesakes, one after the other
      ansible.builtin.import_role: {name: redis_node, tasks_from: follow}

    - name: Assert that the region has what the other has, and under which epoch it takes over
      ansible.builtin.import_role: {name: region, tasks_from: plan}
      vars: {region_planned: true}

    - name: Record the plan for the other hosts
      ansible.builtin.set_fact: {plan: "{{ __region_plan }}"}
      delegate_to: localhost
      delegate_facts: true
      run_once: true

- name: "5 Switch: fence the active region"
  hosts: zones:!region_{{ to | default('*', true) }}
  become: true
  any_errors_fatal: true
  tags: always
  vars: {region_epoch: "{{ hostvars.localhost.plan.epoch }}", region_reason: "{{ reason }}"}
  tasks:
    - name: Renew the lock before what cannot be taken back
      ansible.builtin.import_role: {name: evidence, tasks_from: renew}

    - name: Stop accepting writes, and wait for the other region to have everything; or go on serving
      ansible.builtin.import_role: {name: region, tasks_from: hand_over, rolespec_validate: false}

- name: "5 Switch: DNS"
  hosts: name_servers
  become: true
  any_errors_fatal: true
  tags: always
  vars:
    dns_failover_region: "{{ to }}"
    dns_failover_epoch: "{{ hostvars.localhost.plan.epoch }}"
    next_step: &go_on "run runbooks/dr_failover.yml with the same -e to={{ to }}, which goes on with it"
  tasks:
    - name: Move the public names
      ansible.builtin.import_role: {name: dns_failover, tasks_from: point, rolespec_validate: false}

- name: "5 Switch: promote replicas"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  tags: always
  vars:
    region_epoch: "{{ hostvars.localhost.plan.epoch }}"
    region_reason: "{{ reason }}"
    redis_node_planned: true
    redis_node_without: "{{ region_without }}"
    next_step: *go_on
  tasks:
    - name: Let the region serve, and have the nodes that served follow it at once where that needs no copy
      ansible.builtin.import_role: {name: region, tasks_from: take_over, rolespec_validate: false}

- name: "6 Verify: test as a client"
  hosts: region_{{ to | default('') }}
  become: true
  tags: always
  vars:
    next_step: &stand_by "run runbooks/dr_follow.yml for the region that served until now, so that it becomes the standby; {{ to }} serves"
  tasks:
    - name: Read and write as a client, through the public names
      ansible.builtin.include_role: {name: drill, tasks_from: client}

- name: "7 Release: make the old region the standby"
  hosts: zones:!region_{{ to | default('*', true) }}
  become: true
  any_errors_fatal: true
  tags: always
  vars: {next_step: *stand_by}
  tasks:
    - name: Make the nodes that served follow their namesakes, those that need a copy one after the other
      ansible.builtin.import_role: {name: redis_node, tasks_from: follow}

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Finish the drill
      ansible.builtin.include_role: {name: drill, tasks_from: finish}
      when: drill | default(false) | bool and not ansible_check_mode

    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
