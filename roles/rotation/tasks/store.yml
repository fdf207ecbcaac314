# Secrets are stored before the hosts get them, so that an interrupted run resumes with the same values.
- name: Read or update the secret store
  rotation_store:
    path: "{{ rotation_store }}"
    names: "{{ rotation_names }}"
    tokens_directory: "{{ rotation_handout_directory }}"
    password_file: "{{ rotation_password_file }}"
    state: "{{ __rotation_state }}"
    wanted: "{{ rotation_stage }}"
    kinds: "{{ rotation_kinds }}"
  register: rotation_store_result
  no_log: true
  delegate_to: localhost
  become: false
  run_once: true
