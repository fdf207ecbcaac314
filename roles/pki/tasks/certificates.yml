- name: Create the TLS directories
  ansible.builtin.file:
    path: "/etc/holdfast/tls/{{ item.name }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  loop: "{{ pki_certificates }}"
  loop_control:
    label: "{{ item.name }}"

- name: Distribute the CA bundle
  ansible.builtin.import_tasks: trust.yml

- name: Create the services' keys
  community.crypto.openssl_privatekey:
    path: "/etc/holdfast/tls/{{ item.name }}/tls.key"
    type: ECC
    curve: secp256r1
    owner: "{{ item.owner }}"
    group: root
    mode: "0400"
  loop: "{{ pki_certificates }}"
  loop_control:
    label: "{{ item.name }}"
  register: __pki_keys

# A common name has room for 64 characters and is for people; whoever connects looks at the alternative names.
- name: Create the certificate requests
  community.crypto.openssl_csr_pipe:
    privatekey_path: "/etc/holdfast/tls/{{ item.name }}/tls.key"
    common_name: "{{ (item.name ~ '.' ~ inventory_hostname)[:64] }}"
    subject_alt_name: "{{ pki_subject_alternative_names }}"
    basic_constraints: ["CA:FALSE"]
    basic_constraints_critical: true
    key_usage: [digitalSignature]
    key_usage_critical: true
    extended_key_usage: [serverAuth, clientAuth]
    create_subject_key_identifier: true
  loop: "{{ pki_certificates }}"
  loop_control:
    label: "{{ item.name }}"
  register: __pki_requests
  changed_when: false
  when: not (ansible_check_mode and __pki_keys is changed)

# The hosts hold the only copies, so that every operator's control machine sees the same certificates.
- name: Read the certificates that are not due for renewal
  ansible.builtin.shell:
    cmd: |
      file=/etc/holdfast/tls/{{ item.name | quote }}/tls.crt
      if openssl x509 -in "$file" -checkend {{ pki_renew_before_days | int * 86400 }} > /dev/null 2>&1; then cat "$file"; fi
  loop: "{{ pki_certificates }}"
  loop_control:
    label: "{{ item.name }}"
  register: __pki_current
  changed_when: false
  check_mode: false

# Returns the current certificate if it matches the request and the CA.
- name: Sign the certificates on the control machine
  community.crypto.x509_certificate_pipe:
    content: "{{ item.1.stdout or omit }}"
    csr_content: "{{ item.0.csr }}"
    provider: ownca
    ownca_path: "{{ pki_ca_file }}"
    ownca_privatekey_path: "{{ pki_ca_key_file }}"
    ownca_privatekey_passphrase: "{{ pki_ca_passphrase }}"
    ownca_not_before: "{{ __pki_not_before }}"
    ownca_not_after: "+{{ pki_certificate_days | int }}d"
    ignore_timestamps: true
  loop: "{{ __pki_requests.results | zip(__pki_current.results) | selectattr('0.csr', 'defined') }}"
  loop_control:
    label: "{{ item.0.item.name }}"
  register: __pki_signed
  changed_when: false
  check_mode: false
  delegate_to: localhost
  become: false

- name: Write the certificates
  ansible.builtin.copy:
    content: "{{ item.certificate | trim }}\n"
    dest: "/etc/holdfast/tls/{{ item.item.0.item.name }}/tls.crt"
    owner: root
    group: root
    mode: "0644"
  loop: "{{ __pki_signed.results | default([]) }}"
  loop_control:
    label: "{{ item.item.0.item.name }}"
