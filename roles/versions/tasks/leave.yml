# Records versions_running as rolled back, so that no playbook redeploys it by accident.
- name: Mark the version as rolled back
  ansible.builtin.copy:
    content: "{{ __versions_text }}"
    dest: "{{ versions_file }}"
    mode: "0644"
  vars:
    __versions_run: >-
      {{ (lookup('ansible.builtin.env', 'HOLDFAST_RUN') | default('{}', true) | from_json).name | default('none') }}
    __versions_now: >-
      {{ versions_known | versions_left(versions_running, now(utc=true).strftime('%Y-%m-%dT%H:%M:%SZ'), __versions_run,
      __versions_reason) }}
  delegate_to: localhost
  become: false
  run_once: true
