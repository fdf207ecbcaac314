# Checks that the old deployment is really gone. Otherwise both would serve, and mix their snapshots under the same
# names. Setting up the hosts usually takes longer than this wait.
- name: Wait until a running deployment would have uploaded another backup
  ansible.builtin.wait_for:
    timeout: "{{ [__recovery_wait_seconds, 1] | max }}"

- name: List the backups again
  recovery_survey:
    access: "{{ recovery_access }}"
    nodes: "{{ recovery_regions | recovery_nodes(recovery_without) }}"
    contents: false
    earlier: "{{ __recovery_found.backups | default([]) }}"
  register: __recovery_again
  delegate_to: "{{ inventory_hostname if __recovery_is_local else 'localhost' }}"
  become: "{{ __recovery_is_local }}"

- name: Assert that the backups are still readable
  ansible.builtin.assert:
    that: __recovery_problems | length == 0
    fail_msg: >-
      {{ __recovery_problems | join('; ') }}.
      Fix: {{ __recovery_again.backups | map(attribute='fix', default='') | select | unique | join('; ') }}.
    quiet: true
  vars:
    __recovery_problems: "{{ __recovery_again.backups | map(attribute='problem', default='') | select | unique }}"

- name: Assert that the old hosts have stopped uploading
  ansible.builtin.assert:
    that: __recovery_alive | length == 0
    fail_msg: >-
      The old {{ __recovery_alive | join(', ') }} uploaded a backup during this run, so it is still running. Shut it
      down, then run the same command again. To rehearse a recovery, set backup_repository to a copy of the repository.
    quiet: true
  vars:
    __recovery_alive: >-
      {{ __recovery_again.backups | selectattr('uploaded', 'gt', recovery_plan.uploaded) | map(attribute='host')
      | unique }}
