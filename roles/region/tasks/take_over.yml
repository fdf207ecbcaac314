# Promotes this region while the other is up and fenced, then demotes the old primaries, by partial resync where
# possible. Needs redis_node_planned. The old primaries must write nothing until then: a single expired key would force
# a full resync.
- name: Promote the replicas to primaries
  ansible.builtin.import_role:
    name: redis_node
    tasks_from: promote
    rolespec_validate: false

- name: Activate the region
  ansible.builtin.import_tasks: promote.yml

- name: Demote the old primaries to replicas
  ansible.builtin.import_role:
    name: redis_node
    tasks_from: swap
    rolespec_validate: false
