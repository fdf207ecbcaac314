# Finds the part that makes clients wait, with the figures of each. With out=<part> it takes that part out of service, with back=<part> in again.
#
# When to use: SlowRequests fires, or a client says that it is slow. Without out or back it only looks.
# When not to use: requests fail (playbooks/health.yml says why), or data is in doubt (restore_node.yml).
# Users see: nothing. While a node is out, losing one more of three stops the CP face.
# Duration: some seconds to look; half a minute to take a part out or in, and what Redis takes to load a node's data.
# Inverse: find_slow.yml (with back=<part>)
# Command: ansible-playbook runbooks/find_slow.yml -i inventories/<env> -e 'reason="the shop says it is slow"'
#
# A part is a replica (out=lab-a1/app_cp_1), a node (out=lab-a1/db_g1) or a zone (out=lab-a1). confirm=<part> where nobody sits at a terminal. A zone's edge
# stays up and hands requests to other zones; the public names leave it out within seconds. What is out stays out across a reboot. back=<part> starts it again,
# and so does playbooks/zones.yml, which starts all that the inventory has. While another runbook is at work, `sudo holdfast slow` shows what one host sees.
# To look, it writes some keys as a client, and five blocks beside each node's data: only a write says how long a disk takes.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars: {part: "{{ out | default(back | default('')) }}"}
  tasks:
    - name: Assert that the run has what it needs, before any host is touched
      ansible.builtin.import_role: {name: evidence, tasks_from: arguments}
      run_once: true
      vars:
        evidence_arguments:
          - right: "{{ out is not defined or back is not defined }}"
            say: "Give -e out=<part> or -e back=<part>, not both: one part goes out, or comes back, at a time."
          - right: "{{ (out is not defined and back is not defined) or (part | split('/') | first in groups.zones and part is match('^[^/]+(/[^/]+)?$')) }}"
            say: >-
              '{{ part }}' is no part. Give -e {{ 'back' if back is defined else 'out' }}=<host> or <host>/<container>, such as {{ groups.zones | first }} or
              {{ groups.zones | first }}/app_cp_1; hosts are {{ groups.zones | join(', ') }}. A node or container name alone is ambiguous, as several
              hosts have it. Without out and back this run only looks.

- name: "1 Open: take the lock"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: open}

- name: "2 Preflight: measure latency"
  hosts: zones
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Check the client's token and CA certificate
      ansible.builtin.import_role: {name: drill, tasks_from: credentials}
      when: out is defined or back is defined

    - &client
      name: Start a client that reads and writes meanwhile
      ansible.builtin.import_role: {name: drill, tasks_from: times}

    - &look
      name: Read what each host measures
      ansible.builtin.import_role: {name: slow, tasks_from: look}

    - &seen
      name: Read what the client saw
      ansible.builtin.import_role: {name: drill, tasks_from: timed}

    - &tell
      name: Say what is slow
      ansible.builtin.import_role: {name: slow, tasks_from: tell}
      vars: {slow_client: "{{ __drill_times }}"}

    - name: Assert that the others serve without the part, or that it is out
      ansible.builtin.include_role: {name: slow, tasks_from: plan}
      when: part_named
  vars: &part {part_named: "{{ out is defined or back is defined }}"}

- name: "3 Confirm: review the plan"
  hosts: zones
  become: true
  any_errors_fatal: true
  tags: always
  vars: *part
  tasks:
    - name: Show the plan and have the part typed
      ansible.builtin.import_role: {name: evidence, tasks_from: confirm}
      vars:
        evidence_name: "{{ out | default(back) }}"
        evidence_plan:
          - "{{ 'stop' if out is defined else 'start' }} {{ (__slow_plan.replicas + __slow_plan.nodes) | join(', ') }} on {{ __slow_plan.host }}"
          - "{{ 'the others serve meanwhile, and it stays out until back=' ~ out if out is defined else 'it serves again' }}"
      when: part_named

- name: "5 Switch: stop or start the part"
  hosts: zones
  become: true
  any_errors_fatal: true
  tags: always
  vars: &here
    part_named: "{{ out is defined or back is defined }}"
    part_here: "{{ part_named and inventory_hostname == __slow_plan.host }}"
    app_only: "{{ __slow_plan.replicas }}"
    redis_node_only: "{{ __slow_plan.nodes }}"
    restore_nodes: "{{ __slow_plan.nodes }}"
  tasks:
    - name: Renew the lock, and record which part it is
      ansible.builtin.import_role: {name: evidence, tasks_from: record}
      vars: {evidence_facts: "{{ {'out': out} if out is defined else {'back': back} }}"}
      when: part_named

    # The replicas first: then the zone's edge hands requests to the others, before the node goes.
    - name: Stop the replicas without a failed request
      ansible.builtin.include_role: {name: app, tasks_from: drain}
      when: part_here and out is defined and __slow_plan.replicas | length > 0 and not ansible_check_mode

    - name: Stop the node, while the others are a majority
      ansible.builtin.include_role: {name: redis_node, tasks_from: leave}
      when: part_here and out is defined and __slow_plan.nodes | length > 0 and not ansible_check_mode

    - name: Start the node
      ansible.builtin.include_role: {name: restore, tasks_from: start}
      when: part_here and back is defined and __slow_plan.nodes | length > 0 and not ansible_check_mode

    - name: Start the replicas
      ansible.builtin.include_role: {name: app, tasks_from: start}
      when: part_here and back is defined and __slow_plan.replicas | length > 0 and not ansible_check_mode

- name: "6 Verify: measure again"
  hosts: zones
  become: true
  any_errors_fatal: true
  tags: always
  vars: *here
  tasks:
    - name: Assert that the part is out, or back at its work
      ansible.builtin.include_role: {name: slow, tasks_from: verify}
      when: part_here and not ansible_check_mode

    - name: Read and write as a client, through the public names
      ansible.builtin.include_role: {name: drill, tasks_from: client}
      when: part_named

    - name: Say what each part takes now
      when: part_named and not ansible_check_mode
      block: [*client, *look, *seen, *tell]

- name: "8 Close: release the lock"
  hosts: zones
  become: true
  tags: always
  tasks:
    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
