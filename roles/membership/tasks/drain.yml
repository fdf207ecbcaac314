# On a host that leaves: clients go to other zones, without a failed request. Its nodes go on until they have left. It may never have got as far as Docker.
- name: Stop the service, while the edge hands requests to other zones
  ansible.builtin.script: leave.sh stop ^app_

- name: Wait for the public names to leave the zone out, and for clients to ask for them again
  ansible.builtin.wait_for:
    timeout: "{{ __membership_names_seconds | int }}"
  when: not ansible_check_mode

- name: Stop the edge, which ends what it has begun
  ansible.builtin.script: leave.sh stop ^edge
