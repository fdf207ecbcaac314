# Imported by each playbook that changes a serving deployment. A runbook that imports them has its own lock.
- name: Take the deployment lock
  hosts: zones:operations
  gather_facts: false
  become: true
  ignore_unreachable: true  # the plays that need a host report it
  tags: always
  tasks:
    - name: Lock every host that answers
      when:
        - evidence_locked_hosts | default([]) | length == 0 and not ansible_check_mode
        - lookup('ansible.builtin.env', 'HOLDFAST_RUN') == ''
      block:
        - name: Find the hosts that answer
          ansible.builtin.include_role:
            name: network
            tasks_from: ssh
            rolespec_validate: false
            apply:
              run_once: true
          vars:
            network_ssh_hosts: "{{ groups.zones | union(groups.operations) }}"

        - name: Take the lock
          ansible.builtin.include_role:
            name: evidence
            tasks_from: lock_deployment
            rolespec_validate: false
          vars:
            evidence_deployment_hosts: "{{ network_ssh_probe.answering | sort }}"
