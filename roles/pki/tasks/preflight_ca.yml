# Checks the CA on the control machine, if it exists, and that the host trusts the same one.
- name: Assert that the CA has both a certificate and a key, or neither
  ansible.builtin.assert:
    that: (pki_ca_file is file) == (pki_ca_key_file is file)
    fail_msg: >-
      Either pki_ca_file ({{ pki_ca_file }}) or pki_ca_key_file ({{ pki_ca_key_file }}) is missing.
      Restore the CA's directory from a backup.
    quiet: true

- name: Read the CA's certificate
  community.crypto.x509_certificate_info:
    path: "{{ pki_ca_file }}"
  register: __pki_ca
  failed_when: __pki_ca.public_key_fingerprints is undefined and __pki_ca.msg is undefined
  delegate_to: localhost
  become: false
  when: pki_ca_file is file

- name: Read the CA's key
  community.crypto.openssl_privatekey_info:
    path: "{{ pki_ca_key_file }}"
    passphrase: "{{ pki_ca_passphrase }}"
  register: __pki_ca_key
  failed_when: __pki_ca_key.public_key_fingerprints is undefined and __pki_ca_key.msg is undefined
  no_log: true
  delegate_to: localhost
  become: false
  when: pki_ca_file is file

- name: Assert that the CA can sign
  assert_all:
    checks:
      - that: >-
          __pki_ca_key.public_key_fingerprints.sha256 | default('no key') == __pki_ca.public_key_fingerprints.sha256
          | default('no certificate')
        fail_msg: >-
          {{ 'pki_ca_file (' ~ pki_ca_file ~ ') contains no certificate'
          if __pki_ca.public_key_fingerprints is undefined
          else 'pki_ca_key_file (' ~ pki_ca_key_file ~ ') does not match pki_ca_file'
          if __pki_ca_key.public_key_fingerprints is defined
          else 'pki_ca_key_file (' ~ pki_ca_key_file ~ ') cannot be decrypted with pki_ca_passphrase' }}
          ({{ __pki_ca.msg | default(__pki_ca_key.msg) | default('their public keys differ') }}).
          Restore the CA's directory from a backup, or fix vault_pki_ca_passphrase.

      - that: not __pki_ca.expired
        fail_msg: >-
          pki_ca_file ({{ pki_ca_file }}) expired on {{ __pki_ca.not_after }} (UTC), so nothing it signs would be
          trusted. Create a new CA as described under "Lost passphrase or key" in roles/pki/README.md.
  when: pki_ca_file is file

- name: Read which CAs the host trusts
  ansible.builtin.shell: cat /etc/holdfast/tls/*/ca.pem 2>/dev/null || true
  register: __pki_trusted
  changed_when: false
  check_mode: false

- name: Assert that the host trusts this CA, or none yet
  ansible.builtin.assert:
    that: >-
      pki_accepts_new_ca | bool or __pki_trusted.stdout == '' or __pki_trusted.stdout | shares_certificate(__pki_ours)
    fail_msg: >-
      {{ inventory_hostname }} trusts a different CA than pki_ca_file ({{ pki_ca_file }}),
      so the other hosts would reject its new certificates. Pull the inventory's repository.
      If the CA is not in it yet, run holdfast-deploy move-state on the machine that has the CA, and commit.
      To switch all hosts to this CA at once, add -e pki_accepts_new_ca=true.
    quiet: true
  vars:
    __pki_ours: "{{ lookup('ansible.builtin.file', pki_ca_file) if pki_ca_file is file else '' }}"
