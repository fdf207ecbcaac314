# Includes itself until the change has ended.
- name: Wait for the change, or for half a minute
  ansible.builtin.shell:
    cmd: for _ in $(seq 60); do grep -qs '^MEMBERS_ENDED' {{ __membership_log }} && break; sleep 0.5; done; tail -n 2 {{ __membership_log }}
  register: __membership_progress
  changed_when: false

- name: Write how far the change is
  ansible.builtin.debug:
    msg: "{{ __membership_progress.stdout_lines }}"

- name: Renew the lock
  ansible.builtin.include_role: {name: evidence, tasks_from: renew}

- name: Wait for the change and say how far it is
  ansible.builtin.include_tasks: progress.yml
  when: __membership_progress.stdout is not search('MEMBERS_ENDED')
