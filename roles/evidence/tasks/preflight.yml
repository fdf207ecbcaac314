- name: Check that the callback plugin is enabled
  ansible.builtin.assert:
    that: evidence_current_run.gate | default(false)
    fail_msg: >-
      The callback plugin holdfast_evidence is not enabled, so nothing would be recorded, and a failed phase
      would not stop the run. Use holdfast-deploy run, or add holdfast_evidence to ANSIBLE_CALLBACKS_ENABLED.
      Run the runbook itself, not a playbook that imports it.
    quiet: true

- name: Reject partial runs
  ansible.builtin.assert:
    that: ansible_limit is undefined and ansible_run_tags | list == ['all'] and ansible_skip_tags | length == 0
    fail_msg: >-
      --limit, --tags and --skip-tags would skip checks and steps of the runbook. Run it without them;
      hosts that are down are skipped anyway.
    quiet: true

- name: Check the reason
  ansible.builtin.assert:
    that: evidence_reason | trim | length >= 8
    fail_msg: >-
      reason is '{{ evidence_reason }}'. Give a reason or a ticket number of at least 8 characters:
      -e 'reason="east lost power at 03:10"'. It is saved in the run's record.
    quiet: true

# A mistyped drill=true would start a real run.
- name: Check the boolean arguments
  ansible.builtin.assert:
    that: >-
      [drill | default(false), write | default(false)] | map('string') | map('lower')
      | difference(['true', 'false', 'yes', 'no', 'on', 'off', '1', '0']) | length == 0
    fail_msg: >-
      drill is '{{ drill | default(false) }}' and write is '{{ write | default(false) }}'. Each must be true or false.
    quiet: true

- name: Check that drills are allowed
  ansible.builtin.assert:
    that: not evidence_drill | bool or evidence_drills_allowed | bool
    fail_msg: >-
      drill=true, but evidence_drills_allowed is false for {{ inventory_hostname }}, and a drill injects real faults.
      For a real incident, omit drill; to allow drills, set drills_allowed: true in the inventory.
    quiet: true
