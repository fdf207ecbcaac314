# Records the host's nodes as primaries, which takes effect at their next start.
- name: Set the replication role to primary
  ansible.builtin.set_fact:
    redis_node_roles: "{{ dict(redis_node_nodes | map(attribute='name') | product(['primary'])) }}"

- name: Record the replication roles
  ansible.builtin.import_tasks: record.yml
