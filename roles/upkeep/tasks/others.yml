# Checks that the active region has a quorum without upkeep_nodes. Run on any host of that region. Changes nothing.
- name: Check quorum among the other nodes
  ansible.builtin.command:
    argv: "{{ ['holdfast', 'repair'] + upkeep_nodes + ['--suspect', '--check'] }}"
  register: __upkeep_others
  changed_when: false
  failed_when: false  # the next task reports the error
  check_mode: false

- name: Assert that the other nodes have quorum
  ansible.builtin.assert:
    that: __upkeep_others.rc == 0 and (__upkeep_others_result | first | default({})).majority_can_vote | default(false)
    fail_msg: >-
      The region would have no quorum without {{ upkeep_nodes | join(', ') }}, so nothing was changed.
      {{ (__upkeep_others_result | selectattr('why', 'defined') | last | default({})).why
         | default(__upkeep_others.stderr | default('') | trim, true) | default('', true) }}
      Start the other nodes or wait for their repair to finish. `sudo holdfast health` on {{ inventory_hostname }} names
      them and the next step.
    quiet: true
  vars:
    __upkeep_others_result: >-
      {{ __upkeep_others.stdout_lines | default([]) | select('match', '{') | map('from_json') | list }}
