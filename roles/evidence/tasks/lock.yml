# Hosts are locked one at a time, in the play's order, so of two competing runs the one that gets the first host gets
# all.
- name: Read the lock
  runbook_lock:
    path: "{{ evidence_lock_file }}"
    rival: &rival "{{ omit if __evidence_is_emergency else __evidence_deployment_lock_file }}"
    state: read
    run: "{{ evidence_current_run.name }}"
  register: __evidence_found
  check_mode: false

# Even take_over_lock does not skip this: the rollback could lift a fence that this run relies on.
- name: Check that no killed drill is being rolled back
  ansible.builtin.fail:
    msg: >-
      The drill {{ __evidence_found.lock.run }} was killed, and is being rolled back: see guardian.log and put_back.log
      in {{ evidence_directory }}/{{ __evidence_found.lock.run }}. Run this command again when that has ended.
      To abandon the rollback: kill {{ __evidence_found.lock | rollback_pid(evidence_directory) }}
  when: __evidence_found.lock | rollback_pid(evidence_directory) > 0

- name: Tell the engine which lock to release if the run is interrupted
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        lock_file: "{{ evidence_lock_file }}"
  when: not ansible_check_mode

- name: Acquire the lock
  runbook_lock:
    path: "{{ evidence_lock_file }}"
    rival: *rival
    state: taken
    run: "{{ evidence_current_run.name }}"
    runbook: "{{ evidence_current_run.runbook }}"
    holder: "{{ evidence_current_run.operator }}"
    pid: "{{ evidence_current_run.pid }}"
    stale_seconds: "{{ evidence_lock_stale_seconds | int }}"
    allows_failover: "{{ evidence_allows_failover | bool }}"
    pause_seconds: "{{ evidence_pause_seconds | int }}"
    take_over: "{{ evidence_take_over_lock }}"
    # Only the same runbook can resume an interrupted one, whereas a deployment leaves nothing to resume.
    over: >-
      {{ __evidence_found.lock | dead_runs(evidence_current_run.operator, evidence_current_run.runbook)
         + __evidence_found.rival | dead_runs(evidence_current_run.operator) }}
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
    fail_msg: "{{ __evidence_lock_refusal }}"
    quiet: true
  run_once: true  # each host that fails leaves ansible_play_hosts, which would change the result for the next
  vars:
    __evidence_refusals: >-
      {{ ansible_play_hosts | map('extract', hostvars, '__evidence_lock') | rejectattr('taken')
      | map(attribute='lock') }}
