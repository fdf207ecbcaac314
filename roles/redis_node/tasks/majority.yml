- name: Check whether the node is running
  ansible.builtin.command: docker ps --quiet --filter status=running --filter name=^{{ node.name }}$
  register: __redis_node_running
  changed_when: false

# Check the guards, not just the ports: a recovering, fenced or unconfirmed node accepts connections, but does not vote.
- name: Wait for quorum among the other nodes
  redis_node_voters:
    node: "{{ node.name }}"
    others: "{{ __redis_node_others }}"
    confirmed: "{{ redis_node_other_region | length > 0 }}"
  when: __redis_node_running.stdout != ''
