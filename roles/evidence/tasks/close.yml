- name: Check that the drill met its targets
  ansible.builtin.assert:
    that:
      - evidence_measured.rto_seconds | default(0, true) <= evidence_targets.rto_seconds
      - evidence_measured.rpo_seconds | default(0, true) <= evidence_targets.rpo_seconds
    fail_msg: >-
      The drill missed its targets: RTO {{ evidence_measured.rto_seconds | default(0, true) }} s (target
      {{ evidence_targets.rto_seconds }} s), RPO {{ evidence_measured.rpo_seconds | default(0, true) }} s (target
      {{ evidence_targets.rpo_seconds }} s). The report shows where the time went.
    quiet: true
  when: evidence_drill | bool and evidence_measured | length > 0

- name: Record the deployed checkout
  ansible.builtin.include_tasks: deployed.yml
  when: __evidence_needs_current

- name: Release the lock
  runbook_lock:
    path: "{{ evidence_lock_file }}"
    state: free
    run: "{{ evidence_current_run.name }}"
  when: __evidence_lock is defined and not ansible_check_mode

- name: Close the record
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        close: true
        facts: "{{ evidence_facts }}"
        measured: "{{ evidence_measured }}"
  when: not ansible_check_mode
