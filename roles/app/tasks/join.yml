# Nodes that were started empty beside others that have data get their identity: then others may heal them (role restore, `repair`). Where all are new
# nothing is done, as that is for `bootstrap`. Gives the fact __app_joined: the names of those to be healed, also of ones that an interrupted run has left.
- name: Read the nodes' guard states
  ansible.builtin.command: docker exec {{ item }} redis-cli --raw hget holdfast:guard state
  loop: "{{ app_local_nodes | reject('in', app_changing_nodes) }}"  # those are filled when their turn comes
  register: __app_guards
  changed_when: false

- name: Record the nodes that need repair
  ansible.builtin.set_fact:
    __app_joined: "{{ __app_guards.results | selectattr('stdout', 'in', ['', 'recovering']) | map(attribute='item') | list }}"

- name: Join new nodes to the region
  when: __app_joined | length > 0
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
      ansible.builtin.set_fact: {__app_joined: []}
      when: __app_others.stdout is not search('"(member|promoted)"')
