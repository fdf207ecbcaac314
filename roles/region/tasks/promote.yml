# Activates this region at region_epoch. Its nodes must already be primaries (role redis_node, promote). One host acts
# for the region.
- name: Activate the region at the new epoch
  holdfast_command:
    argv: "{{ __region_promote }}"
  run_once: true
