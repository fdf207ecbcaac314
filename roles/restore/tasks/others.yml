# Checks that the region has a quorum without restore_nodes. Changes nothing.
- name: Read whether the other nodes have a quorum
  holdfast_command:
    argv: "{{ ['repair'] + restore_nodes + ['--suspect', '--check'] }}"
  register: __restore_others
  changed_when: false
  failed_when: false  # the next task reports the error
  check_mode: false

- name: Check that the other nodes have a quorum
  ansible.builtin.assert:
    that: >-
      __restore_others.rc == 0 and (__restore_others.stdout_lines | first | default('{}') | from_json).majority_can_vote
      | default(false)
    fail_msg: >-
      Without {{ restore_nodes | join(', ') }} the region has no
      quorum, so nothing was changed on {{ inventory_hostname }}.
      {{ (__restore_others.stdout_lines | select('search', '"why"') | list | last | default('{}') | from_json).why
      | default(__restore_others.stderr, true) | default('', true) }} Wait for the other nodes' repair, or start them on
      their hosts: docker start {{ restore_peers | map(attribute='name') | join('; docker start ') }}
    quiet: true

- name: Read the active region epoch
  holdfast_command:
    argv: [region, status]
  register: __restore_status
  changed_when: false
  check_mode: false

- name: Check that the backup is from this region epoch
  ansible.builtin.assert:
    that: item.region_epoch in [0, __restore_epoch]
    fail_msg: >-
      The backup of {{ item.node }} at {{ item.moment }} is from region epoch {{ item.region_epoch }},
      but epoch {{ __restore_epoch }} is active, so its data would not be merged. Nothing was changed.
      Choose a later time, or refill the node from its peers with -e to=nothing.
    quiet: true
  loop: "{{ restore_sources | default([]) | rejectattr('source', 'eq', 'nothing') }}"
  loop_control:
    label: "{{ item.node }}"
  vars:
    # Use the serving epoch. The highest epoch of any node may be the one at which the other region was fenced.
    __restore_epoch: "{{ (__restore_status.stdout | from_json).serving_epoch }}"
