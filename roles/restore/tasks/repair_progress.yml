# Includes itself until the repair has ended.
- name: Wait up to ten seconds for the repair
  ansible.builtin.shell:
    cmd: for _ in $(seq 20); do grep -q '^REPAIR_ENDED' {{ __restore_log }} && break; sleep 0.5; done; tail -n 2 {{ __restore_log }}
  register: __restore_progress
  changed_when: false

- name: Show the repair's progress
  ansible.builtin.debug:
    msg: "{{ __restore_progress.stdout_lines }}"

- name: Keep waiting for the repair
  ansible.builtin.include_tasks: repair_progress.yml
  when: __restore_progress.stdout is not search('REPAIR_ENDED')
