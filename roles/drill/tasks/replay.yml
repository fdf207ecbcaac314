# Writes exported keys back as an ordinary client, unless they have changed since. Sets drill_replay_result.
# The probe's keys are included, so that a drill's lost writes are recovered like an application's.
- name: Replay the exported writes
  ansible.builtin.command:
    argv: >-
      {{ __drill_python + ['region', 'replay', drill_replay_file, '--drills'] + __drill_replay_urls
      + __drill_client_arguments }}
  delegate_to: localhost
  become: false
  run_once: true
  register: drill_replay_result
  # 4: some keys were changed meanwhile and are left as they are; the output names them.
  failed_when: drill_replay_result.rc not in [0, 4]
  changed_when: true
  when: drill_replay_file is file and not ansible_check_mode

- name: Show the result of the replay
  ansible.builtin.debug:
    msg: "{{ drill_replay_result.stdout | default('') | drill_replay_summary }}"
  run_once: true
