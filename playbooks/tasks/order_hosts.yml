# Sets rollout_hosts on localhost to pending_hosts, in the order in which to change them.
- name: Check and order the zones
  ansible.builtin.import_tasks: order_zones.yml

- name: Select the hosts that have a pending change
  ansible.builtin.set_fact:
    rollout_hosts: "{{ (hostvars.localhost.rollout_first + pending_hosts) | unique | select('in', pending_hosts) }}"
  delegate_to: localhost
  delegate_facts: true
  run_once: true
