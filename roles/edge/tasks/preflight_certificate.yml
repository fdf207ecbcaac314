# Validates the custom certificate on the control machine, to reject before any change what clients would reject.
- name: Assert that the key, trust file and server names are set
  ansible.builtin.assert:
    that: edge_key_file != '' and edge_trust_file != '' and edge_server_names | length > 0
    fail_msg: >-
      edge_certificate_file needs edge_key_file (its key), edge_trust_file (the roots that clients trust, such as
      /etc/ssl/certs/ca-certificates.crt) and edge_server_names (the names clients use).
    quiet: true

- name: Assert that the PEM files have the expected contents
  ansible.builtin.assert:
    that: __edge_fault == ''
    fail_msg: "{{ item.name }} names {{ item.path }}, which {{ __edge_fault }}."
    quiet: true
  loop:
    - {name: edge_certificate_file, path: "{{ edge_certificate_file }}", half: certificates}
    - {name: edge_key_file, path: "{{ edge_key_file }}", half: key}
    - {name: edge_trust_file, path: "{{ edge_trust_file }}", half: certificates}
  loop_control:
    label: "{{ item.name }}"
  vars:
    __edge_fault: "{{ lookup('given_pem', item.path, want='faults', beside=item.half) }}"

- name: Assert that the inventory name is not a server name
  ansible.builtin.assert:
    that: inventory_hostname not in edge_server_names
    fail_msg: >-
      edge_server_names contains {{ inventory_hostname }}, which is reserved: other edges and health checks use that
      name to get the private CA's certificate. Remove it and give clients a different name.
    quiet: true

- name: Read the custom certificate
  community.crypto.x509_certificate_info:
    content: "{{ lookup('given_pem', edge_certificate_file, want='leaf', beside=edge_key_file) }}"
    valid_at:
      now: "+0s"
      soon: "+{{ __edge_least_days }}d"
  register: __edge_given
  delegate_to: localhost
  become: false

- name: Read the custom certificate's key
  community.crypto.openssl_privatekey_info:
    content: "{{ lookup('given_pem', edge_key_file, want='key', beside=edge_certificate_file) }}"
  register: __edge_given_key
  no_log: true
  delegate_to: localhost
  become: false

- name: Assert that the key matches the certificate
  ansible.builtin.assert:
    that: __edge_given_key.public_key_fingerprints.sha256 == __edge_given.public_key_fingerprints.sha256
    fail_msg: >-
      edge_key_file ({{ edge_key_file }}) does not match edge_certificate_file ({{ edge_certificate_file }}).
      Use the key that the certificate was requested with.
    quiet: true

- name: Assert that the certificate's key is strong
  ansible.builtin.assert:
    that: >-
      __edge_given.public_key_type in ['ECC', 'Ed25519', 'Ed448']
      or __edge_given.public_key_data.size | default(0) >= 2048
    fail_msg: >-
      edge_certificate_file has a key of type {{ __edge_given.public_key_type }} and
      {{ __edge_given.public_key_data.size | default('unknown') }} bits, which clients reject.
      Request a certificate with an ECDSA key, or RSA of 2048 bits or more.
    quiet: true

- name: Check the certificate's validity period
  ansible.builtin.assert:
    that: not __edge_given.expired and __edge_given.valid_at.now and __edge_given.valid_at.soon
    fail_msg: >-
      edge_certificate_file ({{ edge_certificate_file }}) {{ 'has expired' if __edge_given.expired
      else 'is not yet valid' if not __edge_given.valid_at.now else 'expires within ' ~ __edge_least_days ~ ' days' }}
      (valid from {{ __edge_given.not_before }} to {{ __edge_given.not_after }}, UTC).
      {{ 'Renew it' if __edge_given.expired or __edge_given.valid_at.now
      else 'Wait until then or fix the clock of the control machine' }}, then rerun this command.
    quiet: true

- name: Assert that the certificate is a server certificate
  ansible.builtin.assert:
    that:
      - "'CA:TRUE' not in __edge_given.basic_constraints | default([], true)"
      - >-
        not __edge_given.extended_key_usage or __edge_given.extended_key_usage
        | intersect(['TLS Web Server Authentication', 'Any Extended Key Usage']) | length > 0
    fail_msg: >-
      edge_certificate_file ({{ edge_certificate_file }}) is
      {{ "a CA certificate" if 'CA:TRUE' in __edge_given.basic_constraints | default([], true)
      else 'for ' ~ __edge_given.extended_key_usage | join(', ') ~ ' only' }}, which clients reject from a server.
      Request a server certificate: basicConstraints CA:FALSE, extendedKeyUsage serverAuth.
    quiet: true

- name: Assert that the certificate has a subject alternative name
  ansible.builtin.assert:
    that: __edge_given.subject_alt_name | default([], true) | length > 0
    fail_msg: >-
      edge_certificate_file ({{ edge_certificate_file }}) has a common name
      ({{ __edge_given.subject.commonName | default('none') }}) but no subject alternative name, which clients require.
      Request a certificate with subjectAltName={{ edge_server_names | map('regex_replace', '^', 'DNS:') | join(',') }}.
    quiet: true

- name: Match the certificate against each server name
  ansible.builtin.command:
    argv: [openssl, x509, -noout, "{{ '-checkip' if item is match('[0-9.]+$|.*:') else '-checkhost' }}", "{{ item }}"]
    stdin: "{{ lookup('given_pem', edge_certificate_file, want='leaf', beside=edge_key_file) }}"
  loop: "{{ edge_server_names }}"
  register: __edge_given_names
  changed_when: false
  failed_when: "'match certificate' not in __edge_given_names.stdout"
  check_mode: false
  delegate_to: localhost
  become: false

- name: Assert that the certificate covers each server name
  ansible.builtin.assert:
    that: "'does match' in item.stdout"
    fail_msg: >-
      edge_certificate_file lacks the name {{ item.item }} of edge_server_names;
      it has {{ __edge_given.subject_alt_name | default([], true) | join(', ') or 'none' }}.
      Request a certificate with that name, or correct edge_server_names.
    quiet: true
  loop: "{{ __edge_given_names.results }}"
  loop_control:
    label: "{{ item.item }}"

- name: Verify the certificate chain, now and at the minimum lifetime
  ansible.builtin.shell:
    cmd: >-
      openssl verify -x509_strict -auth_level 2 -purpose sslserver -attime {{ now().timestamp() | int + item * 86400 }}
      -no-CApath -no-CAstore -CAfile /dev/stdin -untrusted <(printf %s "$chain") <(printf %s "$chain")
    stdin: "{{ lookup('given_pem', edge_trust_file) }}"
    executable: /bin/bash
  environment:
    chain: "{{ __edge_given_certificates }}"
  loop: [0, "{{ __edge_least_days }}"]
  register: __edge_given_chain
  changed_when: false
  failed_when: __edge_given_chain.rc not in [0, 2]
  check_mode: false
  delegate_to: localhost
  become: false

- name: Assert that the certificate chains to a trusted root
  ansible.builtin.assert:
    that: item.rc == 0
    fail_msg: >-
      edge_certificate_file ({{ edge_certificate_file }}) does not chain to a root in edge_trust_file
      ({{ edge_trust_file }}): {{ item.stderr_lines | select('search', '^error [0-9]') | join('; ') }}. Append the
      intermediates to edge_certificate_file; if another CA issued the certificate, put its root in edge_trust_file.
    quiet: true
  loop: "{{ __edge_given_chain.results }}"
  loop_control:
    label: "in {{ item.item }} days"
