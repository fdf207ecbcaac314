# The CA on the control machine, if there is one yet, and the one that the host trusts.
- name: Assert that the CA's certificate and key are both there, or neither
  ansible.builtin.assert:
    that: (pki_ca_file is file) == (pki_ca_key_file is file)
    fail_msg: >-
      Of pki_ca_file ({{ pki_ca_file }}) and pki_ca_key_file ({{ pki_ca_key_file }}) one is missing. Bring the CA's directory back from its backup.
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
  ansible.builtin.assert:
    that: __pki_ca_key.public_key_fingerprints.sha256 | default('no key') == __pki_ca.public_key_fingerprints.sha256 | default('no certificate')
    fail_msg: >-
      {{ 'pki_ca_file (' ~ pki_ca_file ~ ') holds no certificate' if __pki_ca.public_key_fingerprints is undefined
      else 'pki_ca_key_file (' ~ pki_ca_key_file ~ ') is the key of another CA than pki_ca_file' if __pki_ca_key.public_key_fingerprints is defined
      else 'pki_ca_key_file (' ~ pki_ca_key_file ~ ') cannot be opened with pki_ca_passphrase' }}
      ({{ __pki_ca.msg | default(__pki_ca_key.msg) | default('their public keys differ') }}).
      Bring the CA's directory back from its backup, or correct vault_pki_ca_passphrase.
    quiet: true
  when: pki_ca_file is file

- name: Assert that the CA is in time
  ansible.builtin.assert:
    that: not __pki_ca.expired
    fail_msg: >-
      pki_ca_file ({{ pki_ca_file }}) has ended on {{ __pki_ca.not_after }} (UTC): nothing that it signs would be trusted. Make a new CA,
      as roles/pki/README.md says under "Lost passphrase or key".
    quiet: true
  when: pki_ca_file is file

- name: Read which CAs the host trusts
  ansible.builtin.shell: cat /etc/holdfast/tls/*/ca.pem 2>/dev/null || true
  register: __pki_trusted
  changed_when: false
  check_mode: false

- name: Assert that the host trusts this CA, or none yet
  ansible.builtin.assert:
    that: >-
      pki_accepts_new_ca | bool or __pki_trusted.stdout == ''
      or __pki_trusted.stdout | regex_findall(__pki_certificate) | map('regex_replace', '[^A-Za-z0-9+/=]', '')
      | intersect(__pki_ours | regex_findall(__pki_certificate) | map('regex_replace', '[^A-Za-z0-9+/=]', '')) | length > 0
    fail_msg: >-
      {{ inventory_hostname }} trusts another CA than pki_ca_file ({{ pki_ca_file }}), so its certificates would be replaced by ones that the other hosts
      refuse. Use the control machine (or the backup) that has the CA; to begin anew with this one on all hosts at once: -e pki_accepts_new_ca=true.
    quiet: true
  vars:
    __pki_ours: "{{ lookup('ansible.builtin.file', pki_ca_file) if pki_ca_file is file else '' }}"
