# On a host that leaves. Changes nothing.
- name: Find out which nodes the host has
  ansible.builtin.find:
    paths: /etc/holdfast/redis
    file_type: directory
  register: __membership_here

- name: Assert that all of them leave
  ansible.builtin.assert:
    that: __membership_staying | length == 0
    fail_msg: "{{ inventory_hostname }} has {{ __membership_staying | join(', ') }}, which stays. Put that host back into the inventory. Nothing was changed."
    quiet: true
  vars:
    __membership_staying: "{{ __membership_here.files | map(attribute='path') | map('basename') | intersect(__membership_plan.wanted) }}"
