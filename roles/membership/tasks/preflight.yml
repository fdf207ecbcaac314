# On a host of the region that serves. A change begins with all nodes voting; one that was begun goes on while a majority does.
- name: Read whether the service knows how nodes are changed
  ansible.builtin.command: holdfast members --help
  register: __membership_known
  changed_when: false
  failed_when: false  # the next task says the cure
  check_mode: false

- name: Assert that it does
  ansible.builtin.assert:
    that: __membership_known.rc == 0
    fail_msg: The service that runs is too old to change its nodes. Put the inventory back, run playbooks/site.yml, and edit it again. Nothing was changed.
    quiet: true

- name: Read which nodes vote
  ansible.builtin.command: holdfast repair --all --check
  register: __membership_votes
  changed_when: false
  failed_when: false  # the next task says the cure
  check_mode: false

- name: Assert that the nodes vote
  ansible.builtin.assert:
    that: __membership_votes.rc == 0 and (__membership_plan.begun or __membership_idle | length == 0)
    fail_msg: >-
      Not all nodes of {{ __membership_plan.serving }} vote: {{ __membership_idle | join(', ') or __membership_said.why | default(__membership_votes.stderr) }}.
      One that is away may hold the last copy of AP writes. `sudo holdfast health` on {{ inventory_hostname }} says what comes next. A host that leaves and is
      lost for good is given up by -e gone=<its address>. Nothing was changed.
    quiet: true
  vars:
    __membership_said: "{{ __membership_votes.stdout_lines | select('match', '{') | map('from_json') | combine }}"
    __membership_idle: "{{ (__membership_said.heal | default([]) + __membership_said.absent | default([])) | difference(__membership_plan.without) }}"
