# Drops the hosts that do not accept SSH from the run. That costs one short timeout in total, instead of Ansible's
# connection timeout at each attempt.
- name: Probe the hosts in parallel
  ansible.builtin.import_role:
    name: network
    tasks_from: ssh
    rolespec_validate: false
  run_once: true
  vars:
    network_ssh_hosts: "{{ __region_probed }}"
    network_ssh_timeout_seconds: "{{ region_probe_timeout_seconds | int }}"

- name: Skip the hosts that are down
  region_unreachable:
    msg: >-
      No answer to SSH within {{ region_probe_timeout_seconds | int }} s. If the host is only slow, add
      -e region_probe_timeout_seconds=30.
  when: inventory_hostname in region_down_hosts
