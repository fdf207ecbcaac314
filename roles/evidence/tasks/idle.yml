# Stops a playbook while a runbook holds the lock, because the playbook could revert the runbook's changes.
- name: Read the lock
  runbook_lock:
    path: "{{ evidence_lock_file }}"
    state: read
    run: "{{ evidence_current_run.name | default('') }}"
  register: __evidence_found
  check_mode: false

- name: Check that no runbook is running
  ansible.builtin.assert:
    that: >-
      __evidence_found.lock.run | default('') in ['', evidence_current_run.name | default('none')]
      or __evidence_found.lock.age_seconds | default(0) | float > evidence_lock_stale_seconds | int
    fail_msg: >-
      {{ __evidence_found.lock.holder | default('') }} has been running {{ __evidence_found.lock.runbook
      | default('') }} on {{ inventory_hostname }} since {{ __evidence_found.lock.since | default('') }}.
      Wait for it to finish. If it was interrupted, run the same runbook again to resume it.
    quiet: true
