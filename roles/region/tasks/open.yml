# This region serves from now on, where none did. One host does it for the region; when it serves already, nothing is changed.
- name: Activate the region at the new epoch
  holdfast_command:
    argv: "{{ __region_open + ['--epoch', region_epoch | int | string, '--reason=' ~ region_reason, '--confirm', region] }}"
    timeout_seconds: 60
  register: __region_opened
  run_once: true
  # 3: it serves, but for a node that must be healed; the output names it.
  failed_when: __region_opened.rc not in [0, 3]

- name: Show which node needs repair
  ansible.builtin.debug:
    msg: "{{ __region_opened.stderr_lines | last }}"
  run_once: true
  when: __region_opened.rc | default(0) == 3
