# Sets slow_plan: the host, and its nodes and app instances to stop or start. Fails if nothing could take over. Changes
# nothing.
- name: Read whether the part can be stopped or started
  ansible.builtin.command:
    argv: "{{ __slow_program + (['--out', slow_out] if slow_out else ['--back', slow_back]) }}"
    stdin: "{{ __slow_input | to_json }}"
  register: __slow_planned
  changed_when: false
  failed_when: false  # the next task reports the error
  check_mode: false
  delegate_to: localhost
  become: false
  run_once: true

- name: Check that the part can be stopped or started
  ansible.builtin.assert:
    that: __slow_planned.rc == 0
    fail_msg: "{{ __slow_planned.stderr | trim }} Nothing was changed."
    quiet: true
  run_once: true

- name: Record its containers
  ansible.builtin.set_fact:
    slow_plan: "{{ __slow_planned.stdout | from_json }}"
