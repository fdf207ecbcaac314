- name: Write the plan
  ansible.builtin.debug:
    msg: "{{ ['The plan:'] + evidence_plan | evidence_printable }}"
  run_once: true

- name: Wait for the operator to type the name
  ansible.builtin.pause:
    prompt: "To go on, type {{ evidence_name | evidence_printable }} (anything else stops here, with nothing changed)"
  register: __evidence_typed
  run_once: true
  when: evidence_confirmed == '' and not evidence_drill | bool and not ansible_check_mode

- name: Assert that the right name was typed
  ansible.builtin.assert:
    that: (evidence_confirmed or __evidence_typed.user_input | default('') | trim) == evidence_name
    fail_msg: >-
      '{{ (evidence_confirmed or __evidence_typed.user_input | default('') | trim) | evidence_printable }}' is not '{{ evidence_name | evidence_printable }}',
      so nothing was changed. Run it again and type the name, or give -e {{ evidence_name | evidence_option('confirm') }} where nobody sits at a terminal.
    quiet: true
  when: not ansible_check_mode and (evidence_confirmed != '' or not evidence_drill | bool)

- name: Renew the lock
  ansible.builtin.import_tasks: renew.yml
