# The nodes that are named stop, and stay stopped across a reboot, until `docker start`. Their data stays. Not while the others are no majority without them.
- name: Check quorum without each node
  ansible.builtin.include_tasks: majority.yml
  loop: "{{ redis_node_nodes | selectattr('name', 'in', redis_node_only) }}"
  loop_control:
    loop_var: node
    label: "{{ node.name }}"
  # A follower serves nobody.
  when: (__redis_node_roles | default({}))[node.name] | default('primary') == 'primary'

- name: Stop the nodes
  ansible.builtin.command:
    argv: "{{ ['docker', 'compose', 'stop'] + redis_node_only }}"
    chdir: /opt/holdfast
  changed_when: true
  when: redis_node_only | length > 0
