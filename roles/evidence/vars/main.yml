# Set by the callback plugin holdfast_evidence, and empty without it: the run's name, runbook, operator and pid, the
# names of its extra variables, the runbook's properties, whether it is `attended` on a terminal, and `gate`, which
# confirms that no phase starts after a failed one.
evidence_current_run: "{{ lookup('ansible.builtin.env', 'HOLDFAST_RUN') | default('{}', true) | from_json }}"

# A drill asks for confirmation only on a terminal, and never once its fault is in place.
__evidence_asks: "{{ not evidence_drill | bool or (evidence_current_run.attended and not __evidence_record.fault) }}"
__evidence_record: "{{ lookup('ansible.builtin.file', evidence_run_directory ~ '/record.json') | from_json }}"

# For a task that sets __evidence_refusals to the locks that are in the way.
__evidence_other: "{{ __evidence_refusals | first | default({'holder': '', 'runbook': '', 'since': ''}) }}"
__evidence_lock_refusal: >-
  Another run holds the lock: {{ __evidence_other.holder }} has been running {{ __evidence_other.runbook }} since
  {{ __evidence_other.since }} (last heartbeat {{ __evidence_other.age_seconds | default('?') }} s ago). Ask them first.
  If that run is dead, add -e {{ __evidence_other.holder | evidence_option('take_over_lock') }} to this command; the
  lock also expires after {{ evidence_lock_stale_seconds | int }} s without a heartbeat.

# Set by the callback plugin holdfast_lock for a playbook that is not a runbook: its name, playbook, operator and pid.
__evidence_deployment: "{{ lookup('ansible.builtin.env', 'HOLDFAST_PLAYBOOK_RUN') | default('{}', true) | from_json }}"
# A file of its own, which the failover agents do not read.
__evidence_deployment_lock_file: "{{ evidence_lock_file | dirname }}/deployment.lock"
__evidence_attempts: "{{ __evidence_acquired.results | default([]) | selectattr('lock.run', 'defined') }}"
__evidence_lock_errors: >-
  {{ (__evidence_deployment_locks.results | default([]) + __evidence_acquired.results | default([])) | lock_errors }}
# Real failovers and restores ignore the deployment lock.
__evidence_is_emergency: "{{ not evidence_drill | bool and evidence_current_run.emergency | default(false) }}"

__evidence_checkout_file: "{{ evidence_lock_file | dirname }}/deployed.json"
# A playbook applies the inventory. A runbook declares whether it does.
__evidence_applies_inventory: "{{ evidence_current_run.applies_inventory | default(true) }}"
__evidence_needs_current: "{{ evidence_current_run.needs_current_checkout | default(true) }}"

# Written by the failover agent, and by holdfast-backup-keep.
__evidence_failovers_directory: /var/lib/holdfast-failover
__evidence_restore_tests_directory: /var/lib/holdfast-restore-tests
