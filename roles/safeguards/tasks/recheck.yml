- name: Wait for the zone to pass the same checks again
  zone_checks:
    zone: "{{ safeguards_zone }}"
    server_name: "{{ inventory_hostname }}"
    expected: "{{ [] if __safeguards_accepted else __safeguards_expected | default(safeguards_checks.passed) }}"
    seconds: "{{ safeguards_wait_seconds | int }}"
  register: __safeguards_rechecked

- name: Note the result
  ansible.builtin.set_fact:
    safeguards_checks: "{{ __safeguards_rechecked }}"
    safeguards_regressions: "{{ __safeguards_rechecked.regressions }}"
