# Assigns identities to empty nodes in an existing region, so that they can be repaired (role restore, repair.yml). Does nothing if all
# nodes are new: see bootstrap.yml. Sets app_joined_nodes to the nodes that need repair, including any left by an interrupted run.
- name: Read the nodes' guard states
  ansible.builtin.command: docker exec {{ item }} redis-cli --raw hget holdfast:guard state
  loop: "{{ app_local_nodes | reject('in', app_changing_nodes) }}"  # the membership change copies the data to joining nodes
  register: __app_guards
  changed_when: false

- name: Record the nodes that need repair
  ansible.builtin.set_fact:
    app_joined_nodes: "{{ __app_guards.results | selectattr('stdout', 'in', ['', 'recovering']) | map(attribute='item') | list }}"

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
      when: __app_others.stdout is search('"(member|promoted)"') and __app_guards.results | selectattr('stdout', 'eq', '') | length > 0

    - name: Skip the repair if no other node votes
      ansible.builtin.set_fact: {app_joined_nodes: []}
      when: __app_others.stdout is not search('"(member|promoted)"')
