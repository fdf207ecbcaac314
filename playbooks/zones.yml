# Zone after zone, so that a bad change stops at the first; all at once where every host says that it has never served. -e rollout_hosts_at_once=N decides it.
- name: It is known which region serves, from its nodes
  hosts: zones
  gather_facts: false
  become: true
  tags: always
  tasks:
    - name: Read what the nodes say
      ansible.builtin.import_role: {name: redis_node, tasks_from: observe}

    - name: Record which region serves, if any node says so
      ansible.builtin.set_fact:
        region_active: "{{ (serving_known | sort(attribute='epoch') | last).region }}"
      vars:
        serving_known: "{{ ansible_play_hosts | map('extract', hostvars, '__redis_node_serving') | flatten }}"
      when: serving_known | length > 0

    # With --limit the hosts that know may not be here. A wrong guess makes a primary of a standby's node, or a follower of a node that is to serve.
    - name: Assert that it is known which part a new node plays
      ansible.builtin.assert:
        that: region_active is defined or ansible_limit is not defined or serving_new | length == 0
        fail_msg: >-
          {{ serving_new | join(', ') }} has never run on {{ inventory_hostname }}, and no host of this run says which region serves. Run this without --limit:
          hosts that have nothing to do are left as they are. Where no region serves yet: -e region_active={{ region_active_at_first }}.
        quiet: true
      vars:
        serving_new: "{{ __redis_node_recorded.results | rejectattr('rc', 'eq', 0) | map(attribute='item.name') | list }}"

- name: The regions are those that the nodes know
  hosts: zones
  gather_facts: false
  become: true
  tags: always
  tasks:
    - name: Assert that the regions are those that the nodes know
      ansible.builtin.include_role: {name: region, tasks_from: recorded}
      when: not preflight_passed | default(false)

# First, as without its vote no other node would be restarted. Where nobody says who serves all nodes are new.
- name: A node that is new among others votes before another one is touched
  hosts: zones
  gather_facts: false
  become: true
  serial: 1
  tags: [redis_node]
  tasks:
    - name: Have the others heal it
      when:
        - region_active is defined or ansible_limit is defined
        - region == region_active | default(region) and not ansible_check_mode
        - __redis_node_voting | length < redis_node_nodes | length
      block:
        - name: Have it run
          ansible.builtin.include_role: {name: redis_node}

        - name: Give a new node its identity
          ansible.builtin.include_role: {name: app, tasks_from: join}

        - name: Have the others heal it, and let it vote
          ansible.builtin.include_role: {name: restore, tasks_from: repair}
          vars: {restore_nodes: "{{ __app_joined }}", restore_command: holdfast}
          when: __app_joined | length > 0

- name: Every serving zone has its node
  hosts: zones
  gather_facts: false
  become: true
  # A host that is silent, or left out by --limit, says nothing and may serve.
  serial: &at_once >-
    {{ rollout_hosts_at_once | default('100%' if hostvars is defined and groups.zones | map('extract', hostvars)
                                                 | map(attribute='__redis_node_unused', default=false) is all else 1) }}
  roles:
    - {role: redis_node, tags: [redis_node]}

- name: The active region's nodes know who they are
  hosts: zones
  gather_facts: false
  become: true
  tags: [app]
  tasks:
    # The parts the nodes play were read by the first play, and again where a node was started.
    - name: Give new nodes their identity
      ansible.builtin.include_role: {name: app, tasks_from: bootstrap}
      when: __redis_node_roles.values() | unique == ['primary']

- name: Every serving zone answers on both faces
  hosts: zones
  gather_facts: false
  become: true
  serial: *at_once
  roles:
    - {role: app, tags: [app]}
    - {role: edge, tags: [edge]}

- name: It is recorded which version runs
  hosts: zones
  gather_facts: false
  become: true
  tags: [app, edge]
  tasks:
    - name: Record it, so that there is a way back to it
      ansible.builtin.import_role: {name: versions, tasks_from: note}
      when: ansible_limit is not defined and not ansible_check_mode  # all hosts must have it, and empty ones have no Docker to ask
