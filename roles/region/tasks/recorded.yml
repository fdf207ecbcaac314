# Of which nodes majorities are counted is part of the data, and so is whose region a host serves. The nodes have it recorded; an inventory that says
# something else is refused here, before anything is touched. Nothing is recorded before the first deploy, and nodes that are down are spoken for by the others.
- name: Read the deployed region membership
  region_recorded:
  register: __region_recorded

- name: Combine it with the inventory
  ansible.builtin.set_fact:
    __region_told:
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
