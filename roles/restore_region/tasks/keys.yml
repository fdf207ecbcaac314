# Validates the arguments of a key restore, and checks that no region restore is in progress. Changes nothing. Needs
# side.yml.
- name: Check the mode
  ansible.builtin.assert:
    that: restore_region_face in ['cp', 'ap']
    fail_msg: "mode is '{{ restore_region_face }}'. Use -e mode=cp or -e mode=ap; each mode has its own keyspace."
    quiet: true

- name: Check that either a key or a prefix is given
  ansible.builtin.assert:
    that: (restore_region_key == '') != (restore_region_prefix == '')
    fail_msg: >-
      key is '{{ restore_region_key }}' and prefix is '{{ restore_region_prefix }}'. Give either -e key=<key> or
      -e prefix=<prefix>.
    quiet: true

- name: Check the target time
  ansible.builtin.assert:
    that: restore_region_to is match('^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}Z$')
    fail_msg: "to is '{{ restore_region_to }}'. Give a UTC time such as 2026-05-01T10:14:59Z."
    quiet: true

- name: Check that no region restore is in progress
  ansible.builtin.assert:
    that: __restore_region_unfinished | length == 0
    fail_msg: >-
      Run {{ __restore_region_unfinished.run | default('') }} started to restore this region and did not finish.
      Resume it by running runbooks/restore_region.yml with the same arguments, or cancel it with
      -e abandon={{ __restore_region_unfinished.run | default('') }} if it has not swapped any data.
    quiet: true

- name: Check that every node's host is available
  ansible.builtin.assert:
    that: __restore_region_absent | length == 0
    fail_msg: >-
      {{ __restore_region_absent | join(', ') }} is down, or lacks Docker or disk space, so
      writes that only its node had would be missing. Fix the host, or leave its node out with
      -e without={{ (restore_region_without + __restore_region_absent) | join(',') }}.
    quiet: true
  run_once: true  # each host that fails leaves ansible_play_hosts, which would change the result for the next
