# Includes itself until the change has ended.
- name: Wait up to 30 seconds for the membership change
  ansible.builtin.shell:
    cmd: >-
      for _ in $(seq 60); do grep -qs '^MEMBERS_ENDED' {{ __membership_log }} && break; sleep 0.5; done; tail
      -n 2 {{ __membership_log }}
  register: __membership_progress
  changed_when: false

- name: Show the progress
  ansible.builtin.debug:
    msg: "{{ __membership_progress.stdout_lines | reject('match', 'MEMBERS_ENDED') }}"

- name: Renew the lock
  ansible.builtin.include_role:
    name: evidence
    tasks_from: renew

- name: Keep waiting for the membership change
  ansible.builtin.include_tasks: progress.yml
  when: __membership_progress.stdout is not search('MEMBERS_ENDED')
