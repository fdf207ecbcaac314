# Plans a new or resumed restore, or fails with a fix. Sets the same restore_region_planned on all hosts. Changes
# nothing. Needs side.yml.
- name: Plan the restore
  ansible.builtin.set_fact:
    restore_region_planned: >-
      {{ __restore_region_past
         | restore_region_plan(__restore_region_status.stdout | from_json, *__restore_region_request) }}
  vars:
    __restore_region_past: >-
      {{ ansible_play_hosts | map('extract', hostvars, '__restore_region_found') | map(attribute='records') | flatten }}
    __restore_region_request:
      - "{{ restore_region_run }}"
      - "{{ restore_region_to }}"
      - "{{ restore_region_undo }}"
      - "{{ restore_region_without }}"
      - "{{ restore_region_abandon }}"
      - "{{ restore_region_accept_unseen }}"
  run_once: true

- name: Check that the restore is possible
  ansible.builtin.assert:
    that: restore_region_planned.refusals | length == 0
    fail_msg: "{{ restore_region_planned.refusals | join('. ') }}. Nothing was changed."
    quiet: true

- name: Check that every node's host is available
  ansible.builtin.assert:
    that: __restore_region_absent | length == 0 or restore_region_planned.serves
    fail_msg: >-
      {{ __restore_region_absent | join(', ') }} is down, or lacks Docker or disk space, so its node would
      keep the writes that the restore undoes. Nothing was changed. Fix the host, or leave its node out with
      -e without={{ (restore_region_without + __restore_region_absent) | join(',') }}.
      The node must then be emptied before it returns.
    quiet: true
  run_once: true  # each host that fails leaves ansible_play_hosts, which would change the result for the next

- name: Find the nodes that an interrupted run has already swapped
  ansible.builtin.stat:
    path: "{{ restore_region_data_directory }}/{{ item }}.before-{{ restore_region_planned.run }}"
  loop: "{{ restore_region_included_nodes }}"
  register: __restore_region_kept

- name: Find the nodes that have data
  ansible.builtin.stat:
    path: "{{ restore_region_data_directory }}/{{ item }}/appendonlydir"
  loop: "{{ restore_region_included_nodes }}"
  register: __restore_region_data

# restore_region_half_swapped_nodes: nodes interrupted between the two renames. Their old data is saved, but the new
# data is not in place.
- name: Record the remaining nodes
  ansible.builtin.set_fact:
    __restore_region_swap_count: "{{ __restore_region_moved | length }}"
    restore_region_half_swapped_nodes: "{{ __restore_region_moved | difference(__restore_region_full) }}"
    restore_region_pending_nodes: >-
      {{ [] if __restore_region_exchanges_none
      else restore_region_included_nodes | difference(__restore_region_swapped) }}
  vars:
    __restore_region_exchanges_none: "{{ restore_region_planned.adopted or restore_region_planned.abandon != '' }}"
    __restore_region_saved: >-
      {{ __restore_region_kept.results | selectattr('stat.exists') | map(attribute='item') | list }}
    __restore_region_moved: "{{ __restore_region_saved if restore_region_planned.begun else [] }}"
    __restore_region_full: >-
      {{ __restore_region_data.results | selectattr('stat.exists') | map(attribute='item') | list }}
    __restore_region_swapped: "{{ __restore_region_moved | intersect(__restore_region_full) }}"

- name: Check that swapped nodes are not mixed with voting ones
  ansible.builtin.assert:
    that: >-
      not restore_region_planned.voting or restore_region_planned.abandon != ''
      or __restore_region_swap_count | int == 0
    fail_msg: >-
      Run {{ restore_region_planned.run }} has swapped the data on {{ inventory_hostname }}, but other
      nodes are voting: someone has unfenced the region. Nothing was changed. Cancel the run with
      -e abandon={{ restore_region_planned.run }}, then refill this host's non-voting nodes using
      runbooks/restore_node.yml with -e to=nothing.
    quiet: true

- name: Check that an abandoned run has swapped no data
  ansible.builtin.assert:
    that: >-
      restore_region_planned.abandon == '' or restore_region_planned.voting or __restore_region_swap_count | int == 0
    fail_msg: >-
      Run {{ restore_region_planned.run }} has already swapped the data on {{ inventory_hostname }}, so it
      cannot be abandoned. Nothing was changed. Finish it with its original arguments, then roll it back with
      -e undo={{ restore_region_planned.run }}.
    quiet: true

# If any host has swapped data, the region is already fenced.
- name: Decide whether to fence the region
  ansible.builtin.set_fact:
    restore_region_needs_fence: >-
      {{ restore_region_planned.abandon == '' and not restore_region_planned.adopted
      and __restore_region_swap_total | int == 0 }}
  vars:
    __restore_region_swap_total: >-
      {{ ansible_play_hosts | map('extract', hostvars, '__restore_region_swap_count') | map('int') | sum }}
