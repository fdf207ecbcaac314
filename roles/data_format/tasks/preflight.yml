# Checks that the deployment can switch to format 2. Sets data_format_host_state. Changes nothing.
- name: Check that every zone is reachable
  ansible.builtin.assert:
    that: __data_format_missing | length == 0
    fail_msg: >-
      {{ __data_format_missing | join(', ') }} cannot be reached, and may have an older image that would corrupt
      format 2. Bring back every zone of both regions, or replace it with `holdfast-deploy run replace_host`.
      Then run this again.
    quiet: true
  vars:
    __data_format_missing: "{{ data_format_hosts | difference(ansible_play_hosts) | sort }}"
  run_once: true

- name: Inspect the containers, the ACLs and the edge
  data_format_host:
    nodes: "{{ data_format_nodes }}"
    survey: true
  register: data_format_host_state

- name: Check that all of them support format 2
  ansible.builtin.assert:
    that: data_format_host_state.obstacles | length == 0
    fail_msg: >-
      {{ inventory_hostname }} is not ready for data format 2: {{ data_format_host_state.obstacles | join('; ') }}.
      Run `holdfast-deploy site -i INVENTORY`, then this again.
    quiet: true
