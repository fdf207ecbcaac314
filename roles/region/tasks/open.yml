# Activates this region when neither is active. One host acts for the region. Changes nothing if it is already active.
- name: Activate the region at the new epoch
  holdfast_command:
    argv: >-
      {{ __region_open + ['--epoch', region_epoch | int | string, '--reason=' ~ region_reason, '--confirm', region] }}
    timeout_seconds: 60
  register: __region_opened
  run_once: true
  # 3: the region is active, but the node named in the output needs repair.
  failed_when: __region_opened.rc not in [0, 3]

- name: Show which node needs repair
  ansible.builtin.debug:
    msg: "{{ __region_opened.stderr_lines | last }}"
  run_once: true
  when: __region_opened.rc | default(0) == 3
