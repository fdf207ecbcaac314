# Sets region_promotion_plan, or fails if this region cannot be promoted.
- name: Read the status of both regions
  ansible.builtin.import_tasks: observe.yml

- name: Check the nodes named in without
  ansible.builtin.assert:
    that: __region_unknown | length == 0
    fail_msg: >-
      without names {{ __region_unknown | join(', ') }}, which is neither a node nor a host of {{ region }}.
      Nothing was changed. Its nodes are {{ region_status.nodes | join(', ') }}; separate several with commas.
    quiet: true
  vars:
    __region_unknown: >-
      {{ region_without | difference(region_status.nodes | list + region_status.changing | default([])) }}

- name: Plan the promotion
  ansible.builtin.set_fact:
    region_promotion_plan: >-
      {{ region_status | region_plan(region_other, region_rpo_seconds | int, region_accept_data_loss_seconds | float,
      region_without,
                                     region_planned | bool) }}

# Otherwise an undeployed inventory edit would surface only after the other region is fenced.
- name: Check that the inventory matches the deployed nodes
  ansible.builtin.assert:
    that: >-
      region_status.nodes | list | symmetric_difference(region_nodes
      | map(attribute='name')) is subset(__region_changing | intersect(region_without))
    fail_msg: >-
      The inventory lists {{ region_nodes | map(attribute='name') | sort | join(', ') }} in
      {{ region }}, but {{ region_status.nodes | sort | join(', ') }} are deployed. Nothing was changed.
      {{ 'A zone change is in progress: add -e without=' ~ __region_changing | join(',') if __region_changing
      else 'Revert the edit of regions in the inventory' }} and run again.
    quiet: true
  vars:
    __region_changing: "{{ region_status.changing | default([]) }}"

- name: Check that the region can be promoted
  ansible.builtin.assert:
    that: region_promotion_plan.refusals | length == 0
    fail_msg: "{{ region_promotion_plan.refusals | join('. ') }}"
    quiet: true

- name: Check that every node's host is available
  ansible.builtin.assert:
    that: __region_absent | length == 0
    fail_msg: >-
      {{ __region_absent | join(', ') }} of {{ region }} is down, or lacks Docker or disk
      space, so its node cannot be promoted. Nothing was changed. Fix the host, or add
      -e without={{ (region_without + __region_absent) | node_names(region_nodes) | join(',') }} to promote the other
      nodes only.
    quiet: true
  run_once: true  # each host that fails leaves ansible_play_hosts, which would change the result for the next
