# Runs on the control machine, because one of the monitors may be down.
- name: Create a silence
  monitoring_alerts:
    monitors: "{{ monitoring_asked | map(attribute='address') | list }}"
    username: "{{ monitoring_username }}"
    password: "{{ monitoring_password }}"
    ca_file: "{{ monitoring_ca_file }}"
    silence: "{{ monitoring_silenced }}"
    seconds: "{{ monitoring_silence_seconds | int }}"
    reason: "{{ monitoring_silence_reason }}"
  delegate_to: localhost
  become: false
  run_once: true
  when: monitoring_asked | length > 0 and not ansible_check_mode
