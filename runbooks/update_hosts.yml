# Debian's updates are installed on every host, and those that need it are restarted: one host after the other, while the others serve.
#
# When to use: once a month, or when a security update of the kernel, of Docker or of a library is out. Security updates install themselves every day; what runs
# uses them only from its next start on.
# When not to use: a zone is down (mend it first); for Redis and HAProxy, which are in images (docs/deploy.md, "Images").
# Users see: nothing. While a host is out, losing one more of three stops the CP face. The monitors tell of its containers.
# Duration: about two minutes for each host, and what its machine takes to start.
# Inverse: runbooks/update_hosts.yml (a host that was left out of service by a run that stopped comes back with the next one)
# Command: ansible-playbook runbooks/update_hosts.yml -i inventories/<env> -e 'reason="kernel of May"'
#
# reboot=true restarts every host, reboot=false none. A host that does not come back ends the run before the next one is touched. The same command goes on
# there. confirm=update where nobody sits at a terminal.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Assert that the run has what it needs, before any host is touched
      ansible.builtin.import_role: {name: evidence, tasks_from: arguments}
      run_once: true
      vars:
        evidence_arguments:
          - right: "{{ reboot | default('') | string | lower in ['', 'true', 'false'] }}"
            say: "reboot is '{{ reboot | default('') }}'. Give -e reboot=true, -e reboot=false, or leave it out to restart what needs it. Nothing was changed."

- name: "1 Open: take the lock"
  hosts: &all zones:operations
  become: true
  tags: always
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: open}

- name: "2 Preflight: list pending updates"
  hosts: *all
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Check the client's token and CA certificate
      ansible.builtin.import_role: {name: drill, tasks_from: credentials}

    - name: Read which part each node plays, and which region serves
      ansible.builtin.include_role: {name: redis_node, tasks_from: observe}
      when: inventory_hostname in groups.zones

    - name: Read what is to be done on each host
      ansible.builtin.import_role: {name: upkeep, tasks_from: updates}

    - name: Record which hosts that are
      ansible.builtin.import_role: {name: upkeep, tasks_from: chosen}

- name: "3 Confirm: review the plan"
  hosts: *all
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Show the plan and have it confirmed
      ansible.builtin.import_role: {name: evidence, tasks_from: confirm}
      vars:
        evidence_name: update
        evidence_plan: "{{ __upkeep_chosen.lines }}"
      when: __upkeep_chosen.hosts | length > 0

- name: "4 Prepare: mark the hosts"
  hosts: *all
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Note where work is to be done, for a run that goes on
      ansible.builtin.include_role: {name: upkeep, tasks_from: begin}
      when: inventory_hostname in __upkeep_chosen.hosts

- name: "5 Switch: update one host at a time"
  hosts: *all
  become: true
  serial: 1
  any_errors_fatal: true
  tags: always
  vars: {redis_node_only: "{{ upkeep_nodes | default([]) }}"}
  tasks:
    - name: Update the host, and have it back before the next one
      when: inventory_hostname in __upkeep_chosen.hosts and not ansible_check_mode
      block:
        - name: Renew the lock on all hosts
          ansible.builtin.include_role: {name: evidence, tasks_from: renew, apply: {delegate_to: "{{ lock_host }}"}}
          loop: "{{ __upkeep_chosen.there }}"
          loop_control: {loop_var: lock_host}

        - name: Take it out of service, without a failed request
          ansible.builtin.include_role: {name: upkeep, tasks_from: drain}
          when: inventory_hostname in groups.zones

        - name: Install the updates, and restart it where it has to
          ansible.builtin.include_role: {name: upkeep, tasks_from: update}

        - name: Take it in again
          when: inventory_hostname in groups.zones
          block:
            - name: Start its nodes
              ansible.builtin.include_role: {name: redis_node}

            - name: Start its service
              ansible.builtin.include_role: {name: app}

            - name: Start its edge
              ansible.builtin.include_role: {name: edge}

            - name: Assert that it does its part
              ansible.builtin.include_role: {name: upkeep, tasks_from: back}

        - name: Note that it is done
          ansible.builtin.include_role: {name: upkeep, tasks_from: done}

- name: "6 Verify: test as a client"
  hosts: *all
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Read and write as a client, through the public names
      ansible.builtin.include_role: {name: drill, tasks_from: client}

- name: "8 Close: release the lock"
  hosts: *all
  become: true
  tags: always
  tasks:
    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
