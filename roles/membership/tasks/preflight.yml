# Run on a host of the active region. A new change needs all nodes to vote; a resumed one needs only a majority.
- name: Read whether the service supports membership changes
  ansible.builtin.command: holdfast members --help
  register: __membership_known
  changed_when: false
  failed_when: false  # the next task reports the error
  check_mode: false

- name: Check that the service supports membership changes
  ansible.builtin.assert:
    that: __membership_known.rc == 0
    fail_msg: >-
      The running service is too old to change its membership. Nothing was changed.
      Revert the inventory, run playbooks/site.yml, then edit it again.
    quiet: true

- name: Read which nodes vote
  ansible.builtin.command: holdfast repair --all --check
  register: __membership_votes
  changed_when: false
  failed_when: false  # the next task reports the error
  check_mode: false

- name: Check that the nodes vote
  ansible.builtin.assert:
    that: __membership_votes.rc == 0 and (membership_change.begun or __membership_idle | length == 0)
    fail_msg: >-
      Not all nodes of {{ membership_change.serving }} vote:
      {{ __membership_idle | join(', ') or __membership_result.why | default(__membership_votes.stderr) }}.
      An unreachable node may hold AP writes that no other has. Run `sudo holdfast health` on {{ inventory_hostname }}
      for the next step. If a departing host is permanently lost, add -e gone=<its address>. Nothing was changed.
    quiet: true
  vars:
    __membership_result: "{{ __membership_votes.stdout_lines | select('match', '{') | map('from_json') | combine }}"
    __membership_idle: >-
      {{ (__membership_result.heal | default([]) + __membership_result.absent | default([]))
      | difference(membership_change.without) }}
