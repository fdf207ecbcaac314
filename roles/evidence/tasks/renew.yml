- name: Check that the run is open
  ansible.builtin.assert:
    that: (evidence_run_directory ~ '/record.json') is file
    fail_msg: >-
      There is no {{ evidence_run_directory }}/record.json: the run was never opened.
      Import role evidence with tasks_from: open first.
    quiet: true
  when: not ansible_check_mode

- name: Renew the lock's heartbeat
  runbook_lock:
    path: "{{ evidence_lock_file }}"
    state: renewed
    run: "{{ evidence_current_run.name }}"
  when: __evidence_lock is defined and not ansible_check_mode
