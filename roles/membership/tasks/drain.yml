# On a host that leaves: clients go to other zones, without a failed request. Its nodes go on until they have left. It may never have got as far as Docker.
- name: Stop the app instances while the edge forwards to other zones
  ansible.builtin.script: leave.sh stop ^app_

- name: Wait for the zone to leave DNS and client caches
  ansible.builtin.wait_for:
    timeout: "{{ __membership_names_seconds | int }}"
  when: not ansible_check_mode

- name: Stop the edge gracefully
  ansible.builtin.script: leave.sh stop ^edge
