- name: Show the plan
  ansible.builtin.debug:
    msg: "{{ ['Plan:'] + evidence_plan | evidence_printable }}"
  run_once: true

- name: Ask for confirmation
  ansible.builtin.pause:
    prompt: "Type {{ evidence_name | evidence_printable }} to continue (anything else cancels the run)"
  register: __evidence_typed
  run_once: true
  when: evidence_confirmed == '' and not ansible_check_mode and __evidence_asks

- name: Check the confirmation
  ansible.builtin.assert:
    that: (evidence_confirmed or __evidence_typed.user_input | default('') | trim) == evidence_name
    fail_msg: >-
      The confirmation '{{ (evidence_confirmed or __evidence_typed.user_input | default('') | trim)
      | evidence_printable }}' is not '{{ evidence_name | evidence_printable }}'. Run the command again and type the
      name, or add -e {{ evidence_name | evidence_option('confirm') }} if there is no terminal.
    quiet: true
  when: not ansible_check_mode and (evidence_confirmed != '' or __evidence_asks)

- name: Renew the lock
  ansible.builtin.import_tasks: renew.yml
