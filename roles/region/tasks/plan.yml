# What the nodes of both regions say, and what it means for this region taking over: the fact __region_plan. Refuses with a cure.
- name: Read what the nodes of both regions say
  ansible.builtin.import_tasks: observe.yml

- name: Assert that the nodes to give up exist
  ansible.builtin.assert:
    that: __region_unknown | length == 0
    fail_msg: >-
      without names {{ __region_unknown | join(', ') }}, which is neither a node nor a host of {{ region }}. Nothing was changed.
      Its nodes are {{ __region_seen.nodes | join(', ') }}; separate several with commas.
    quiet: true
  vars:
    __region_unknown: "{{ region_without | difference(__region_seen.nodes | list + __region_seen.changing | default([])) }}"

- name: Record what that means
  ansible.builtin.set_fact:
    __region_plan: >-
      {{ __region_seen | region_plan(region_other, region_rpo_seconds | int, region_accept_data_loss_seconds | float, region_without,
                                     region_planned | bool) }}

# An edit that was never deployed would be found out only when the other region is closed.
- name: Assert that the inventory has the nodes that the region has
  ansible.builtin.assert:
    that: __region_seen.nodes | list | symmetric_difference(region_nodes | map(attribute='name')) is subset(__region_changing | intersect(region_without))
    fail_msg: >-
      The inventory has {{ region_nodes | map(attribute='name') | sort | join(', ') }} in {{ region }}, which runs with
      {{ __region_seen.nodes | sort | join(', ') }}. Nothing was changed.
      {{ 'A change of zones was begun: give -e without=' ~ __region_changing | join(',') if __region_changing else 'Put the nodes back in regions' }},
      and run this again.
    quiet: true
  vars:
    __region_changing: "{{ __region_seen.changing | default([]) }}"

- name: Assert that the region can take over
  ansible.builtin.assert:
    that: __region_plan.refusals | length == 0
    fail_msg: "{{ __region_plan.refusals | join('. ') }}"
    quiet: true

- name: Assert that the host of every node is here
  ansible.builtin.assert:
    that: __region_absent | length == 0
    fail_msg: >-
      {{ __region_absent | join(', ') }} of {{ region }} cannot be reached or its service does not run, so its node cannot be promoted. Nothing was changed.
      Fix the host, or add -e without={{ (region_without + __region_absent) | node_names(region_nodes) | join(',') }} to promote the other nodes only.
    quiet: true
