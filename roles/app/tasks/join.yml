# Assigns identities to empty nodes in an existing region, so that they can be repaired (role restore, repair.yml). Does
# nothing if all nodes are new: see bootstrap.yml. Sets app_joined_nodes to the nodes that need repair, including any
# left by an interrupted run.
- name: Read the nodes' guard states
  redis_node_facts:
    # the membership change copies the data to joining nodes
    names: "{{ app_local_nodes | reject('in', app_changing_nodes) }}"
    require_running: true
  register: __app_guards

- name: Record the nodes that need repair
  ansible.builtin.set_fact:
    app_joined_nodes: >-
      {{ __app_guards.nodes | selectattr('state', 'in', ['', 'recovering']) | map(attribute='name') | list }}

- name: Join new nodes to the region
  when: app_joined_nodes | length > 0
  block:
    - name: Install the image
      ansible.builtin.include_tasks: install.yml

    - name: Write the service's configuration
      ansible.builtin.include_tasks: configure.yml

    - name: Check whether other nodes have an identity
      ansible.builtin.command: holdfast bootstrap --check
      register: __app_others
      changed_when: false

    - name: Assign identities to new nodes
      ansible.builtin.command: holdfast bootstrap
      changed_when: true
      when: >-
        __app_others.stdout | from_json | has_voters and __app_guards.nodes | selectattr('state', 'eq', '') | length > 0

    - name: Skip the repair if no other node votes
      ansible.builtin.set_fact:
        app_joined_nodes: []
      when: not __app_others.stdout | from_json | has_voters
