# Deploys the name servers. Only a runbook changes which region the DNS records point to; a new or returning server
# adopts the records of the others. With --limit, only the selected servers are consulted.
- name: Lock the deployment
  ansible.builtin.import_playbook: _lock.yml
  vars:
    evidence_deployment_yields: false  # an unfinished failover may need this playbook before it can be resumed
  when: groups.name_servers | default([]) | length > 0

- name: Read the current DNS records
  hosts: name_servers
  gather_facts: false
  become: true
  tags: [dns_failover]
  tasks:
    - name: Check and record the checkout
      ansible.builtin.include_role:
        name: evidence
        tasks_from: deployed
      when: not preflight_passed | default(false) | bool

    - name: Query each name server from the control machine
      ansible.builtin.import_role:
        name: dns_failover
        tasks_from: observe

    - name: Query locally on servers that the control machine cannot reach
      ansible.builtin.include_role:
        name: dns_failover
        tasks_from: observe_there
      when: not dns_failover_observed.answers

    - name: Record the answers
      ansible.builtin.set_fact:
        dns_failover_known: "{{ names_answers | selectattr('epoch', 'ge', 0) | list }}"
      vars:
        names_answers: "{{ ansible_play_hosts | map('extract', hostvars, 'dns_failover_observed') | list }}"

- name: Find the deployed name servers that would change
  hosts: name_servers
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: [dns_failover]
  tasks:
    - name: Compare the settings with the deployed ones
      ansible.builtin.import_role:
        name: dns_failover
        tasks_from: compare
        rolespec_validate: false

    # A server that an earlier change has broken goes first, so that the same change stops there again.
    - name: Put them in order
      ansible.builtin.set_fact:
        rollout_name_servers: >-
          {{ (servers | rejectattr('dns_failover_observed.answers') + outdated) | map(attribute='inventory_hostname')
             | unique }}
      vars:
        servers: "{{ ansible_play_hosts | map('extract', hostvars) }}"
        outdated: "{{ servers | selectattr('dns_failover_outdated') }}"
      delegate_to: localhost
      delegate_facts: true
      run_once: true
      when: outdated | length > 0 and not ansible_check_mode

- name: Change one name server at a time
  hosts: "{{ hostvars.localhost.rollout_name_servers | default(['!all']) }}"
  gather_facts: false
  become: true
  serial: "{{ rollout_hosts_at_once | default(1) }}"
  any_errors_fatal: true
  roles:
    - {role: dns_failover, tags: [dns_failover]}

- name: Deploy the name servers
  hosts: name_servers
  gather_facts: false
  become: true
  roles:
    - {role: dns_failover, tags: [dns_failover]}
    - {role: acme, tags: [acme]}
