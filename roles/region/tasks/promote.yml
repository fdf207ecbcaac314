# Activates this region at region_epoch. Its nodes must already be primaries (role redis_node, promote). One host acts for the region.
- name: Activate the region at the new epoch
  ansible.builtin.command:
    argv: "{{ ['docker', 'exec', 'app_cp_1'] + __region_promote }}"
    expand_argument_vars: false
  register: __region_promoted
  run_once: true
  changed_when: true
