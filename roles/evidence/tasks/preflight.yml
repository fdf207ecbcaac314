- name: Assert that the callback plugin watches over this run
  ansible.builtin.assert:
    that: __evidence_run.gate | default(false)
    fail_msg: >-
      The callback plugin holdfast_evidence is not enabled, so nothing would be recorded, and a phase that fails would not end the run. Run it by
      holdfast-deploy run, or by ansible-playbook in the top directory of the checkout, and leave ANSIBLE_CALLBACKS_ENABLED and ANSIBLE_CONFIG unset.
    quiet: true

- name: Assert that the whole runbook is run
  ansible.builtin.assert:
    that: ansible_limit is undefined and ansible_run_tags | list == ['all'] and ansible_skip_tags | length == 0
    fail_msg: --limit, --tags and --skip-tags leave out checks and steps of a runbook. Run it without them; hosts that are down are left out anyway.
    quiet: true

- name: Assert that the reason says something
  ansible.builtin.assert:
    that: evidence_reason | trim | length >= 8
    fail_msg: >-
      reason is '{{ evidence_reason }}'. Say in some words why you run this, or name a ticket, in 8 characters or more:
      -e 'reason="east lost power at 03:10"'. It goes into the evidence.
    quiet: true

# A drill that is taken for none is the real thing.
- name: Assert that switches say yes or no
  ansible.builtin.assert:
    that: >-
      [drill | default(false), write | default(false)] | map('string') | map('lower')
      | difference(['true', 'false', 'yes', 'no', 'on', 'off', '1', '0']) | length == 0
    fail_msg: "drill is '{{ drill | default(false) }}' and write '{{ write | default(false) }}'. Each is true or false."
    quiet: true

- name: Assert that a drill is allowed here
  ansible.builtin.assert:
    that: not evidence_drill | bool or evidence_drills_allowed | bool
    fail_msg: >-
      drill=true, but evidence_drills_allowed is false for {{ inventory_hostname }}: a drill breaks things on purpose. For the real thing leave drill out;
      where drills are wanted, set drills_allowed in the inventory.
    quiet: true
