# Sets __data_format_found to the deployment's data format, and records it on new hosts. Never switches a deployment that is on format 1.
- name: Read the host's data format
  data_format_host:
    nodes: "{{ data_format_nodes }}"
  register: __data_format_host

- name: Determine the deployment's data format
  ansible.builtin.set_fact:
    __data_format_found: >-
      {{ ansible_play_hosts | map('extract', hostvars, '__data_format_host')
         | data_format_of(data_format_hosts | difference(ansible_play_hosts) | length == 0, data_format_recorded | int) }}
  run_once: true

- name: Give it to the hosts that lack it
  data_format_host:
    at_least: "{{ __data_format_found }}"
  when: __data_format_host.format < __data_format_found | int
