# For Preflight. Sets drill_missing_credentials to the credential files that the control machine lacks.
- name: Find missing, empty or unreadable credentials
  ansible.builtin.set_fact:
    drill_missing_credentials: >-
      {{ ([drill_authorization_file] if 'token' in drill_credentials and not __drill_has_token else [])
         + ([drill_ca_file] if 'ca' in drill_credentials and not __drill_has_ca else []) }}
  vars:
    __drill_has_token: >-
      {{ drill_authorization_file is file
      and lookup('ansible.builtin.file', drill_authorization_file, errors='ignore') is truthy }}
    __drill_has_ca: >-
      {{ drill_ca_file is file and lookup('ansible.builtin.file', drill_ca_file, errors='ignore') is truthy }}
  run_once: true

- name: Check the client token and CA certificate
  ansible.builtin.assert:
    that: drill_missing_credentials | length == 0 or not drill_credentials_required | bool
    fail_msg: >-
      This runbook tests the service as a client, but {{ drill_missing_credentials | join(' and ') }} is missing, empty
      or unreadable on the control machine. Nothing was changed. {{ __drill_recovery }}
    quiet: true
  run_once: true

- name: Warn that the result cannot be verified
  ansible.builtin.debug:
    msg: >-
      WARNING: {{ drill_missing_credentials | join(' and ') }} is missing, empty or unreadable on the control machine.
      The run continues, but cannot verify the result as a client. {{ __drill_recovery }}
  run_once: true
  when: drill_missing_credentials | length > 0

- name: Check that the control machine reaches an edge
  ansible.builtin.include_tasks: route.yml
  run_once: true
  when: drill_edge_addresses | length > 0
