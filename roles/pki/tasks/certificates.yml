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

- name: Sign the certificates on the control machine
  community.crypto.x509_certificate:
    path: "{{ pki_ca_key_file | dirname }}/certificates/{{ inventory_hostname }}.{{ item.item.name }}.pem"
    csr_content: "{{ item.csr }}"
    provider: ownca
    ownca_path: "{{ pki_ca_file }}"
    ownca_privatekey_path: "{{ pki_ca_key_file }}"
    ownca_privatekey_passphrase: "{{ pki_ca_passphrase }}"
    ownca_not_before: "{{ __pki_not_before }}"
    ownca_not_after: "+{{ pki_certificate_days | int }}d"
    ignore_timestamps: true
    mode: "0644"
  loop: "{{ __pki_requests.results | rejectattr('skipped', 'defined') }}"
  loop_control:
    label: "{{ item.item.name }}"
  delegate_to: localhost
  become: false

- name: Check the certificates' remaining lifetime
  community.crypto.x509_certificate_info:
    path: "{{ pki_ca_key_file | dirname }}/certificates/{{ inventory_hostname }}.{{ item.item.name }}.pem"
    valid_at:
      renewal: "+{{ pki_renew_before_days | int }}d"
  loop: "{{ __pki_requests.results | rejectattr('skipped', 'defined') }}"
  loop_control:
    label: "{{ item.item.name }}"
  register: __pki_lives
  delegate_to: localhost
  become: false
  when: not ansible_check_mode

- name: Renew certificates that expire soon
  community.crypto.x509_certificate:
    path: "{{ pki_ca_key_file | dirname }}/certificates/{{ inventory_hostname }}.{{ item.item.item.name }}.pem"
    csr_content: "{{ item.item.csr }}"
    provider: ownca
    ownca_path: "{{ pki_ca_file }}"
    ownca_privatekey_path: "{{ pki_ca_key_file }}"
    ownca_privatekey_passphrase: "{{ pki_ca_passphrase }}"
    ownca_not_before: "{{ __pki_not_before }}"
    ownca_not_after: "+{{ pki_certificate_days | int }}d"
    force: true
    mode: "0644"
  loop: "{{ __pki_lives.results | default([]) | rejectattr('valid_at', 'undefined') | rejectattr('valid_at.renewal') }}"
  loop_control:
    label: "{{ item.item.item.name }}"
  delegate_to: localhost
  become: false

- name: Write the certificates
  ansible.builtin.copy:
    src: "{{ pki_ca_key_file | dirname }}/certificates/{{ inventory_hostname }}.{{ item.name }}.pem"
    dest: "/etc/holdfast/tls/{{ item.name }}/tls.crt"
    owner: root
    group: root
    mode: "0644"
  loop: "{{ pki_certificates }}"
  loop_control:
    label: "{{ item.name }}"
  when: not ansible_check_mode or (pki_ca_key_file | dirname ~ '/certificates/' ~ inventory_hostname ~ '.' ~ item.name ~ '.pem') is file
