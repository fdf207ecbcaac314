# Includes itself until the repair has ended. Ansible limits the depth of includes, so the wait grows with the log,
# which gains a line a second.
- name: Wait for the repair's progress
  ansible.builtin.shell:
    cmd: >-
      for _ in $(seq $((20 + $(wc -l < {{ __restore_log }}) / 2))); do grep -q '^REPAIR_ENDED' {{ __restore_log }}
      && break; sleep 0.5; done; tail -n 2 {{ __restore_log }}
  register: __restore_progress
  changed_when: false

- name: Show the repair's progress
  ansible.builtin.debug:
    msg: "{{ __restore_progress.stdout_lines | reject('match', 'REPAIR_ENDED') }}"

- name: Keep waiting for the repair
  ansible.builtin.include_tasks: repair_progress.yml
  when: __restore_progress.stdout is not search('REPAIR_ENDED')
