# Exit code 10 means that the repository does not exist yet. Any other error (wrong password, no response) is fatal.
# Without the timeout, restic retries for 15 minutes. --no-lock works while the operations host prunes, and writes
# nothing in check mode.
- name: Check whether the repository can be opened
  ansible.builtin.command:
    argv: "{{ ['timeout', __backup_open_seconds | string] + __backup_restic + ['--no-lock', 'cat', 'config'] }}"
  register: __backup_repository
  changed_when: false
  failed_when: __backup_repository.rc not in [0, 10] and not ansible_check_mode
  check_mode: false
  when: __backup_packages is not changed or not ansible_check_mode

- name: Create the repository
  ansible.builtin.command:
    argv: "{{ __backup_restic + ['init'] }}"
  changed_when: true
  when: __backup_repository.rc | default(0) == 10
