# For dr_failover.yml, before a drill's fault. The plan is made again after the fault, because the epoch and the data
# loss depend on it.
- name: Note which hosts the checks rely on
  ansible.builtin.set_fact:
    checked_hosts: "{{ ansible_play_hosts }}"

- name: Check the fault, and that a client could reach the standby
  ansible.builtin.import_role:
    name: drill
    tasks_from: preflight
  vars:
    drill_edge_addresses: "{{ public_edges[to] | map(attribute='address') | list }}"

- name: Check that the replicas could be promoted
  ansible.builtin.import_role:
    name: region
    tasks_from: plan

- name: Check that clients could be served
  ansible.builtin.import_role:
    name: region
    tasks_from: can_serve

- name: Check that the takeover would lose no more than seconds
  ansible.builtin.import_role:
    name: drill
    tasks_from: standby
  vars:
    drill_region: "{{ region_other }}"

- name: Share the epoch with the name servers
  ansible.builtin.set_fact:
    expected_epoch: "{{ region_promotion_plan.epoch }}"
  delegate_to: localhost
  delegate_facts: true
  run_once: true
