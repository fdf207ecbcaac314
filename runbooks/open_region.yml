# No region serves, though nodes answer: the one that you name does again.
#
# When to use: `holdfast health` says NoRegionServes or TwoRegionsAtOneEpoch. Everything was off at once, and nobody is left who knows which region serves; both
# regions served at one epoch and closed; or a planned move was given up halfway.
# When not to use: a region serves; or the region that served is lost, and the other one holds copies of it (dr_failover.yml).
# Users see: refused writes and reads until it is done. What only the other region acknowledged is not there; Confirm says how many seconds of it.
# Duration: under a minute.
# Inverse: dr_failback.yml
# Command: ansible-playbook runbooks/open_region.yml -i inventories/<env> -e to=east -e 'reason="both regions lost power at 03:10, and east served last"'
#
# With --check it shows what each region holds, and changes nothing. Nothing of the other region is overwritten: dr_follow.yml does that, and first lists what
# only that one has. More arguments: accept_data_loss=<seconds> when the other region served later; accept_unfenced=<region> when the other region or its hosts
# cannot be reached, so that they may still answer whoever reaches them; without=<node or host>,... for nodes of this region that are gone for good;
# dns_failover_epoch=<number> if a name server asks for it; confirm=<region> where nobody sits at a terminal.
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
            say: "to is '{{ to | default('') }}'. Name the region that shall serve: -e to={{ regions_there | join(' or -e to=') }}."
          - right: "{{ accept_data_loss | default(0) | duration_seconds is number }}"
            say: "accept_data_loss is '{{ accept_data_loss | default('') }}'. Say how much may be lost, in seconds or with a unit: -e accept_data_loss=10m."

- name: "1 Open: take the lock"
  hosts: region_{{ to | default('') }}
  become: true
  tags: always
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: open}

- name: "2 Preflight: compare the regions"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  tags: always
  vars: {region_accept_unreached: "{{ accept_unfenced | default('') == region_other }}"}
  tasks:
    - name: Check the client's token and CA certificate; an outage does not wait for them
      ansible.builtin.import_role: {name: drill, tasks_from: credentials}
      vars: {drill_credentials_required: false}

    - name: Assert that no region serves and this one may, and under which epoch
      ansible.builtin.import_role: {name: region, tasks_from: opening}

    - name: Record that for the other hosts
      ansible.builtin.set_fact: {opening: "{{ __region_opening }}"}
      delegate_to: localhost
      delegate_facts: true
      run_once: true

- name: "2 Preflight: check the other region"
  hosts: &other zones:!region_{{ to | default('*', true) }}
  become: true
  any_errors_fatal: true
  tags: always
  vars: &unreached {region_accept_unreached: "{{ accept_unfenced | default('') == region }}"}
  tasks:
    - name: Go on with the hosts of the other region that answer
      ansible.builtin.import_role: {name: region, tasks_from: reach}

    - name: Assert that they serve nobody
      ansible.builtin.import_role: {name: region, tasks_from: closed}

    # Where the regions do not see each other.
    - name: Record an epoch that is free in both regions
      ansible.builtin.set_fact:
        opening: "{{ hostvars.localhost.opening | combine({'epoch': [hostvars.localhost.opening.epoch, __region_closed_below | int] | max}) }}"
      delegate_to: localhost
      delegate_facts: true
      run_once: true

- name: "2 Preflight: check DNS"
  hosts: name_servers
  become: true
  any_errors_fatal: true
  tags: always
  vars: &names {dns_failover_region: "{{ to }}", dns_failover_epoch: "{{ hostvars.localhost.opening.epoch }}"}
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
  vars: {opening: "{{ hostvars.localhost.opening }}"}
  tasks:
    - name: Show the plan and have the region typed
      ansible.builtin.import_role: {name: evidence, tasks_from: confirm}
      vars:
        evidence_name: "{{ to }}"
        evidence_plan:
          - "{{ opening.lines | first }}"
          - "{{ to }} serves from now on, under region epoch {{ opening.epoch }}"
          - "{{ opening.lines | last }}"

# Without any_errors_fatal: where one host cannot do it, the others do it all the same.
- name: "4 Prepare: fence the other region"
  hosts: *other
  become: true
  tags: always
  vars:
    <<: *unreached
    region_epoch: "{{ hostvars.localhost.opening.epoch }}"
    region_reason: "{{ reason }}"
  tasks:
    - name: Go on with the hosts of the other region that answer
      ansible.builtin.import_role: {name: region, tasks_from: reach}

    - name: Keep the other region closed
      block:
        - name: Write the higher epoch into the other region's guards
          ansible.builtin.import_role: {name: region, tasks_from: fence}
      rescue:
        - name: Assert that a host which could not do it is known not to serve
          ansible.builtin.assert:
            that: region_accept_unreached | bool
            fail_msg: "This host answers, but cannot be closed. Take its power, and run this again with -e accept_unfenced={{ region }}."
            quiet: true

- name: "4 Prepare: start the services"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Start what a move that was given up has stopped
      ansible.builtin.import_role: {name: region, tasks_from: start}

- name: "5 Switch: DNS"
  hosts: name_servers_reached
  become: true
  any_errors_fatal: true
  tags: always
  vars: *names
  tasks:
    - name: Point the public names at the region
      ansible.builtin.import_role: {name: dns_failover, tasks_from: point}

- name: "5 Switch: activate the region"
  hosts: region_{{ to | default('') }}
  become: true
  any_errors_fatal: true
  tags: always
  vars: {region_epoch: "{{ hostvars.localhost.opening.epoch }}", region_reason: "{{ reason }}"}
  tasks:
    - name: Renew the lock, and record what each region held
      ansible.builtin.import_role: {name: evidence, tasks_from: record}
      vars: {evidence_facts: {opening: "{{ hostvars.localhost.opening }}"}}

    - name: Let the region serve
      ansible.builtin.import_role: {name: region, tasks_from: open}

- name: "6 Verify: test as a client"
  hosts: region_{{ to | default('') }}
  become: true
  tags: always
  vars: {next_step: &well "have playbooks/verify.yml say whether all is well; {{ to }} serves, so this need not be run again"}
  tasks:
    - name: Read and write as a client, through the public names
      ansible.builtin.include_role: {name: drill, tasks_from: client}
      when: __drill_missing | length == 0

- name: "8 Close: release the lock"
  hosts: region_{{ to | default('') }}
  become: true
  tags: always
  vars: {next_step: *well}
  tasks:
    - name: Show what comes next
      ansible.builtin.debug:
        msg: >-
          {{ to }} serves. If {{ region_other }} does not follow it (`holdfast health` says NoStandby), make it the standby: runbooks/dr_follow.yml
          -e to={{ region_other }}. That writes what only {{ region_other }} has into a file first.
      run_once: true
      when: "'region_' ~ region_other in groups"

    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
      vars:
        evidence_facts: "{{ {'outcome': 'switched, not verified'} if __drill_missing else {} }}"
