# Verifies that the containers in slow_plan have stopped or started. Run on their host.
- name: Read the part's state until it has changed
  ansible.builtin.command: holdfast slow --json --seconds 0.1
  register: __slow_now
  changed_when: false
  until: __slow_now.rc == 0 and __slow_wrong | length == 0
  retries: "{{ (slow_wait_seconds | int / 2) | int }}"
  delay: 1
  failed_when: false  # the next task says what is wrong

- name: Check the part's state
  ansible.builtin.assert:
    that: __slow_now.rc == 0 and __slow_wrong | length == 0
    fail_msg: >-
      {{ __slow_wrong | join(', ') or 'holdfast slow failed: ' ~ __slow_now.stderr }}.
      {{ slow_out or slow_back }} should be {{ 'stopped' if slow_out else 'ready, with its node voting' }}.
      Run `sudo holdfast health` on {{ inventory_hostname }} for the cause and the next step.
    quiet: true
