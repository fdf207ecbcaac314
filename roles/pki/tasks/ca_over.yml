# Ends a CA rotation. No host trusts the old CA now, so keeping its key is only a risk.
- name: Remove the old CA and its key
  ansible.builtin.file:
    path: "{{ __pki_rotation }}"
    state: absent
  delegate_to: localhost
  become: false
  run_once: true
