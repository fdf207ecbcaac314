# Sets data_format_detected to the deployment's data format, and records it on new hosts. Never switches a deployment
# that is on format 1.
- name: Read the host's data format
  data_format_host:
    nodes: "{{ data_format_nodes }}"
  register: data_format_host_state

- name: Determine the deployment's data format
  ansible.builtin.set_fact:
    data_format_detected: >-
      {{ ansible_play_hosts | map('extract', hostvars, 'data_format_host_state') | data_format_of(data_format_hosts
         | difference(ansible_play_hosts) | length == 0, data_format_recorded | int) }}
  run_once: true

- name: Give it to the hosts that lack it
  data_format_host:
    at_least: "{{ data_format_detected }}"
  when: data_format_host_state.format < data_format_detected | int
