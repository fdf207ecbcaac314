# Moves clients from a departing host to other zones without a failed request. Its nodes keep running until they have
# left the region. Works even if Docker was never installed.
- name: Stop the app instances while the edge forwards to other zones
  ansible.builtin.script: leave.sh stop ^app_

- name: Wait for the zone to leave DNS and client caches
  ansible.builtin.wait_for:
    timeout: "{{ __membership_dns_seconds | int }}"
  when: not ansible_check_mode

- name: Stop the edge gracefully
  ansible.builtin.script: leave.sh stop ^edge
