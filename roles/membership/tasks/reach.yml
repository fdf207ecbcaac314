# Checks that a departing host has only departing nodes. Changes nothing.
- name: List the host's nodes
  ansible.builtin.find:
    paths: /etc/holdfast/redis
    file_type: directory
  register: __membership_here

- name: Check that all of them are leaving
  ansible.builtin.assert:
    that: __membership_staying | length == 0
    fail_msg: >-
      {{ inventory_hostname }} runs {{ __membership_staying | join(', ') }}, which is not leaving.
      Add that host back to the inventory. Nothing was changed.
    quiet: true
  vars:
    __membership_staying: >-
      {{ __membership_here.files | map(attribute='path') | map('basename') | intersect(membership_change.wanted) }}
