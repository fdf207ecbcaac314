# Run on a host of the active region, once every instance knows the changing nodes. The change continues in the
# background if this run is interrupted, and the next run waits for it.
- name: Start the membership change
  ansible.builtin.shell:
    cmd: >-
      rm -f {{ __membership_log }}; nohup setsid sh -c 'flock /run/holdfast-members.lock holdfast members "$@";
      echo "MEMBERS_ENDED $?"' sh {{ (membership_change.wanted + membership_change.without | map('regex_replace', '^',
      '--without=')) | map('quote') | join(' ') }} > {{ __membership_log }} 2>&1 < /dev/null &
  changed_when: true

- name: Wait for the membership change
  ansible.builtin.include_tasks: progress.yml

- name: Check that the membership change succeeded
  ansible.builtin.assert:
    that: __membership_progress.stdout_lines | last == 'MEMBERS_ENDED 0'
    fail_msg: >-
      The membership change stopped: {{ __membership_progress.stdout_lines | first }}.
      See {{ __membership_log }} on {{ inventory_hostname }}.
    quiet: true
