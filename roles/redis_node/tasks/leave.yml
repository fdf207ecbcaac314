# Stops the nodes in redis_node_only, unless that would lose quorum. They keep their data and stay stopped, even across
# a reboot, until `docker start`.
- name: Check quorum without each node
  ansible.builtin.include_tasks: majority.yml
  loop: "{{ redis_node_nodes | selectattr('name', 'in', redis_node_only) }}"
  loop_control:
    loop_var: node
    label: "{{ node.name }}"
  # Replicas are not part of a quorum.
  when: (redis_node_roles | default({}))[node.name] | default('primary') == 'primary'

- name: Stop the nodes
  ansible.builtin.command:
    argv: "{{ ['docker', 'compose', 'stop'] + redis_node_only }}"
    chdir: /opt/holdfast
  changed_when: true
  when: redis_node_only | length > 0
