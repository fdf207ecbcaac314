# Shows keys extracted from backups next to their current values, and writes drill_replay_file for `replay`.
- name: Find the extracts
  ansible.builtin.find:
    paths: "{{ drill_extracts_directory }}"
    patterns: "*-*.jsonl"
  delegate_to: localhost
  become: false
  run_once: true
  register: __drill_extracts

- name: Read the current values
  ansible.builtin.command:
    argv: "{{ __drill_python + ['backup', 'beside'] + __drill_extracts.files | map(attribute='path') | sort
      + __drill_beside_options + __drill_client_arguments }}"
  vars:
    __drill_beside_options:
      - --out={{ drill_replay_file }}
      - --epoch={{ drill_epoch | int }}
      - --region={{ drill_region }}
      - --url={{ drill_urls[drill_face] }}
  delegate_to: localhost
  become: false
  run_once: true
  register: drill_current_values
  changed_when: false

- name: Show the old and current values
  ansible.builtin.debug:
    msg: "{{ drill_current_values.stdout_lines | map('from_json') | list | evidence_printable }}"
  run_once: true
