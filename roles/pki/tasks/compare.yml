- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Compare the CA bundle and the certificates
  check_mode: true
  diff: false
  vars:
    __pki_dry_run: true
  block:
    - name: Compare the CA bundle
      ansible.builtin.import_tasks: trust.yml

    - name: Compare the certificates
      ansible.builtin.import_tasks: issue.yml

- name: Note whether the certificates are outdated
  ansible.builtin.set_fact:
    pki_outdated: "{{ __pki_trusted.changed_paths | length > 0 or __pki_issued.signed | length > 0 }}"
