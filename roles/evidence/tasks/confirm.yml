- name: Show the plan
  ansible.builtin.debug:
    msg: "{{ ['Plan:'] + evidence_plan | evidence_printable }}"
  run_once: true

# The engine asks. It waits no longer than the lock would last without a heartbeat.
- name: Ask for confirmation
  ansible.builtin.set_stats:
    data:
      holdfast_evidence:
        ask:
          text: "Type {{ evidence_name | evidence_printable }} to continue (anything else cancels the run):"
          seconds: "{{ evidence_lock_stale_seconds | int or 1800 }}"
  run_once: true
  when: evidence_confirmed == '' and not ansible_check_mode and __evidence_asks

- name: Check the confirmation
  ansible.builtin.assert:
    that: __evidence_answer == evidence_name
    fail_msg: >-
      The confirmation '{{ __evidence_answer | evidence_printable }}' is not '{{ evidence_name | evidence_printable }}'.
      Run the command again and type the name, or add -e {{ evidence_name | evidence_option('confirm') }} if there is no
      terminal.
    quiet: true
  vars:
    __evidence_answer: "{{ evidence_confirmed or lookup('ansible.builtin.env', 'HOLDFAST_ANSWER') | trim }}"
  when: not ansible_check_mode and (evidence_confirmed != '' or __evidence_asks)

- name: Renew the lock
  ansible.builtin.import_tasks: renew.yml
