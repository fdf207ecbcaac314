# Hosts are locked one at a time, in the play's order, so of two competing runs the one that gets the first host gets all.
- name: Read the lock
  runbook_lock:
    path: "{{ evidence_lock_file }}"
    state: read
    run: "{{ evidence_current_run.name }}"
  register: __evidence_found
  check_mode: false

- name: Tell the engine which lock to release if the run is interrupted
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        lock_file: "{{ evidence_lock_file }}"
  when: not ansible_check_mode

- name: Acquire the lock
  runbook_lock:
    path: "{{ evidence_lock_file }}"
    state: taken
    run: "{{ evidence_current_run.name }}"
    runbook: "{{ evidence_current_run.runbook }}"
    holder: "{{ evidence_current_run.operator }}"
    pid: "{{ evidence_current_run.pid }}"
    stale_seconds: "{{ evidence_lock_stale_seconds | int }}"
    allows_failover: "{{ evidence_allows_failover | bool }}"
    pause_seconds: "{{ evidence_pause_seconds | int }}"
    take_over: "{{ evidence_take_over_lock }}"
    over: "{{ __evidence_found.lock.run if __evidence_is_my_dead_run else '' }}"
  vars:
    # True if the lock belongs to this operator's earlier run of the same runbook, and that run's process on this control machine is gone.
    __evidence_is_my_dead_run: >-
      {{ __evidence_found.lock.holder | default('') == evidence_current_run.operator and __evidence_found.lock.runbook == evidence_current_run.runbook
         and ('/proc/' ~ __evidence_found.lock.pid) is not exists }}
  register: __evidence_lock
  throttle: 1

- name: Release the lock if another host is locked by a different run
  runbook_lock:
    path: "{{ evidence_lock_file }}"
    state: free
    run: "{{ evidence_current_run.name }}"
  when: __evidence_lock.taken and __evidence_all | rejectattr('taken') | length > 0 and not ansible_check_mode
  vars:
    __evidence_all: "{{ ansible_play_hosts | map('extract', hostvars, '__evidence_lock') }}"

- name: Check that this run holds the lock on every host
  ansible.builtin.assert:
    that: __evidence_refusals | length == 0
    fail_msg: >-
      Another run holds the lock: {{ __evidence_other.holder }} has been running {{ __evidence_other.runbook }} since {{ __evidence_other.since }}
      (last heartbeat {{ __evidence_other.age_seconds | default('?') }} s ago). Ask them first. If that run is dead, add
      -e {{ __evidence_other.holder | evidence_option('take_over_lock') }} to this command; the lock also expires after
      {{ evidence_lock_stale_seconds }} s without a heartbeat.
    quiet: true
  run_once: true  # each host that fails leaves ansible_play_hosts, which would change the result for the next
  vars:
    __evidence_refusals: "{{ ansible_play_hosts | map('extract', hostvars, '__evidence_lock') | rejectattr('taken') | map(attribute='lock') }}"
    __evidence_other: "{{ __evidence_refusals | first | default({'holder': '', 'runbook': '', 'since': ''}) }}"
