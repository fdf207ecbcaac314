# Swaps in the data that make.yml staged, and saves the old data as <node>.before-<run>. The nodes start as
# `recovering`, and do not vote until `holdfast repair` or a new region epoch. After an interruption, rerun from
# find.yml.
- name: Find the staged data directories
  ansible.builtin.stat:
    path: "{{ __restore_staging }}/{{ item }}/.node-id"
  loop: "{{ restore_nodes }}"
  register: __restore_staged

- name: Check that the staged data directories exist
  ansible.builtin.assert:
    that: __restore_staged.results | rejectattr('stat.exists') | length == 0 or ansible_check_mode
    fail_msg: >-
      A node's directory is missing from {{ __restore_staging }}; no node was stopped.
      Run the runbook again to rebuild it.
    quiet: true

- name: Swap the data
  ansible.builtin.include_tasks: exchange.yml
  vars:
    __restore_new: "{{ dict(restore_nodes | zip(restore_nodes | map('regex_replace', '^', __restore_staging ~ '/'))) }}"
