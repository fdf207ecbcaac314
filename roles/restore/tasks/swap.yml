# What make.yml made becomes the nodes' data; what was there is kept as <node>.before-<run>. The nodes come up as recovering: they do not vote, and it is
# for `holdfast repair` or for a new region epoch to make them vote. May be run again after an interruption, from find.yml on.
- name: Find the staged data directories
  ansible.builtin.stat:
    path: "{{ __restore_place }}/{{ item }}/.node-id"
  loop: "{{ restore_nodes }}"
  register: __restore_made

- name: Check that the staged data directories exist
  ansible.builtin.assert:
    that: __restore_made.results | rejectattr('stat.exists') | length == 0 or ansible_check_mode
    fail_msg: "A node's directory is missing from {{ __restore_place }}; no node was stopped. Run the runbook again to rebuild it."
    quiet: true

- name: Swap the data
  ansible.builtin.include_tasks: exchange.yml
  vars:
    __restore_new: "{{ dict(restore_nodes | zip(restore_nodes | map('regex_replace', '^', __restore_place ~ '/'))) }}"
