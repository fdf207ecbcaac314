# Install Debian updates and reboot the hosts that need it, one host at a time while the others serve.
#
# When to use: monthly, or after a security update to the kernel, Docker or a library. Security updates are installed
#   daily, but running processes use them only after a restart.
# When not to use: a zone is down (fix it first), or to update Redis and HAProxy, which run from images
#   (playbooks/images.yml).
# Impact: none, but while one of three hosts is out, losing another costs CP its quorum. Alerts fire for its containers.
# Duration: about two minutes per host, plus its boot time.
# Rollback: update_hosts.yml (the next run returns a host that a failed run left out of service)
# Command: holdfast-deploy run update_hosts -i INVENTORY -e 'reason="May kernel update"'
#
# If a host does not come back, the run stops before touching the next. Repeat the command to resume.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_arguments:
      reboot:
        type: boolean
        help: "reboot every host, or none (default: those that need it)"
      confirm:
        metavar: update
        help: skip the prompt
  tasks:
    - name: Validate the arguments
      ansible.builtin.import_role:
        name: evidence
        tasks_from: arguments
      run_once: true

- name: "1 Open: take the lock"
  hosts: &all zones:operations
  become: true
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: open

- name: "2 Preflight: list pending updates"
  hosts: *all
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check the client credentials
      ansible.builtin.import_role:
        name: drill
        tasks_from: credentials

    - name: Detect the node roles and the active region
      ansible.builtin.include_role:
        name: redis_node
        tasks_from: observe
      when: inventory_hostname in groups.zones

    - name: List each host's pending updates
      ansible.builtin.import_role:
        name: upkeep
        tasks_from: updates

    - name: Select the hosts to update
      ansible.builtin.import_role:
        name: upkeep
        tasks_from: chosen

    - name: Check that the rest can serve without each host
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: remaining
      vars:
        upkeep_outages: "{{ upkeep_update_plan.outages }}"
      when: upkeep_update_plan.hosts | length > 0

- name: "3 Confirm: review the plan"
  hosts: *all
  become: true
  any_errors_fatal: true
  tasks:
    - name: Show the plan and ask for confirmation
      ansible.builtin.import_role:
        name: evidence
        tasks_from: confirm
      vars:
        evidence_name: update
        evidence_plan: "{{ upkeep_update_plan.lines + upkeep_missing | default([]) }}"
      when: upkeep_update_plan.hosts | length > 0

- name: "4 Prepare: mark the hosts"
  hosts: *all
  become: true
  any_errors_fatal: true
  tasks:
    - name: Mark the hosts, so that an interrupted run can resume
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: begin
      when: inventory_hostname in upkeep_update_plan.hosts

- name: "5 Switch: update one host at a time"
  hosts: *all
  become: true
  serial: 1
  any_errors_fatal: true
  vars:
    redis_node_only: "{{ upkeep_nodes | default([]) }}"
  tasks:
    - name: Update the host and return it to service
      when: inventory_hostname in upkeep_update_plan.hosts and not ansible_check_mode
      block:
        - name: Renew the lock on all hosts
          ansible.builtin.include_role:
            name: evidence
            tasks_from: renew
            apply:
              delegate_to: "{{ lock_host }}"
          loop: "{{ upkeep_update_plan.there }}"
          loop_control:
            loop_var: lock_host

        - name: Check that the rest can still serve without the host
          ansible.builtin.include_role:
            name: upkeep
            tasks_from: remaining
          vars:
            upkeep_outages: [["{{ inventory_hostname }}"]]

        - name: Drain the host
          ansible.builtin.include_role:
            name: upkeep
            tasks_from: drain
          when: inventory_hostname in groups.zones

        - name: Install the updates and reboot if needed
          ansible.builtin.include_role:
            name: upkeep
            tasks_from: update

        - name: Return the host to service
          when: inventory_hostname in groups.zones
          block:
            - name: Start its containers as they were deployed
              ansible.builtin.include_role:
                name: upkeep
                tasks_from: start

            - name: Check that the host is healthy
              ansible.builtin.include_role:
                name: upkeep
                tasks_from: back

        - name: Mark the host as updated
          ansible.builtin.include_role:
            name: upkeep
            tasks_from: done

- name: "6 Verify: test as a client"
  hosts: *all
  become: true
  any_errors_fatal: true
  tasks:
    - name: Test reads and writes through DNS
      ansible.builtin.include_role:
        name: drill
        tasks_from: client

- name: "8 Close: release the lock"
  hosts: *all
  become: true
  tasks:
    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
