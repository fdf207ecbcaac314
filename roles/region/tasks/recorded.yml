# The nodes store the quorum membership and each host's region. This rejects an inventory that contradicts them, before
# any change. Nothing is stored before the first deployment. If a node is down, the other nodes' records are used.
- name: Read the deployed region membership
  region_recorded:
  register: __region_recorded

- name: Combine it with the inventory
  ansible.builtin.set_fact:
    __region_report:
      region: "{{ region }}"
      nodes: "{{ region_nodes }}"
      others: "{{ region_other_nodes }}"
      said: "{{ __region_recorded }}"

- name: Check that the inventory matches the deployed regions
  ansible.builtin.assert:
    that: __region_edits | length == 0
    fail_msg: "{{ __region_edits | join('. ') }}. Nothing was changed."
    quiet: true
  run_once: true
