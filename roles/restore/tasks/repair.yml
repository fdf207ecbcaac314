# Repairs restore_nodes from their peers and lets them vote again, while the service runs. The repair continues in the
# background if this run is interrupted, and a new run takes it over.
- name: Find a container for the repair
  holdfast_command:
    argv: [repair, --help]
  register: __restore_holdfast
  changed_when: false
  check_mode: false

- name: Start the repair
  ansible.builtin.shell:
    cmd: >-
      nohup setsid sh -c '{{ restore_command or __restore_holdfast.program | join(' ') }} repair "$@";
      echo "REPAIR_ENDED $?"' sh {{ restore_nodes | map('quote') | join(' ') }} > {{ __restore_log }} 2>&1 < /dev/null &
  changed_when: true

- name: Wait for the repair
  ansible.builtin.include_tasks: repair_progress.yml
  when: not ansible_check_mode

- name: Read the repair log
  ansible.builtin.command: tail -n 40 {{ __restore_log }}
  register: __restore_repaired
  changed_when: false
  when: not ansible_check_mode

- name: Check that the repair succeeded
  ansible.builtin.assert:
    that: "'REPAIR_ENDED 0' in __restore_repaired.stdout_lines"
    fail_msg: >-
      {{ restore_nodes | join(', ') }} is running but does not vote:
      {{ __restore_why.why | default(__restore_repaired.stdout_lines[-2:] | join(' / ')) }}. The region is serving
      without it. {{ __restore_fixes[__restore_code] | default('Fix the cause and run the same command again.') }}
    quiet: true
  vars:
    __restore_why: >-
      {{ __restore_repaired.stdout_lines | select('search', 'REPAIR_STOPPED') | list | last | default('{}')
      | from_json }}
    __restore_code: "{{ __restore_repaired.stdout_lines | last | default('') | split | last | default('') }}"
    __restore_fixes:
      "7": "Its data is from another region epoch: run again with -e to=nothing."
  when: not ansible_check_mode
