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
  register: __monitoring_created
  delegate_to: localhost
  become: false
  run_once: true
  when: monitoring_asked | length > 0 and not ansible_check_mode

- name: Renew the silence while the drill runs
  ansible.builtin.command:
    argv: ["{{ ansible_playbook_python }}", "{{ role_path }}/files/renew-silences"]
    stdin: "{{ __monitoring_job | combine(monitoring_renewal) | to_json(vault_to_text=true) }}"
  vars:
    __monitoring_job:
      silences: "{{ __monitoring_created.silences }}"
      seconds: "{{ monitoring_silence_seconds | int }}"
      username: "{{ monitoring_username }}"
      password: "{{ monitoring_password }}"
      ca_file: "{{ monitoring_ca_file | expanduser }}"
  no_log: true
  changed_when: false
  delegate_to: localhost
  become: false
  run_once: true
  when: __monitoring_created is not skipped and monitoring_renewal | length > 0
