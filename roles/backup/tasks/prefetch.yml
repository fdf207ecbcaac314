- name: Set up access to the repository
  ansible.builtin.import_tasks: connect.yml

# Nothing waits for the result: a restore downloads what is still missing, and reports any error.
- name: Start downloading the snapshots and the index into restic's cache
  ansible.builtin.command:
    argv: >-
      {{ ['systemd-run', '--collect', '--property=RuntimeMaxSec=600'] + __backup_restic
      + ['--no-lock', 'stats', 'latest'] }}
  changed_when: true
