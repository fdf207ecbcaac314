# This region serves from now on, under the epoch. Its nodes are primaries already (redis_node: promote). One host does it for the region.
- name: Write the region's new guards
  ansible.builtin.command:
    argv: "{{ ['docker', 'exec', 'app_cp_1'] + __region_promote }}"
    expand_argument_vars: false
  register: __region_promoted
  run_once: true
  changed_when: true
