# New keys and certificates for every service of the host, whatever the old ones' age. Key and certificate change together, in one step.
- name: Run preflight checks
  ansible.builtin.include_tasks: preflight.yml
  when: not preflight_passed | default(false) | bool

- name: Distribute the CA bundle
  ansible.builtin.import_tasks: trust.yml

- name: Stage new keys
  community.crypto.openssl_privatekey:
    path: "/etc/holdfast/tls/{{ item.name }}/new.key"
    type: ECC
    curve: secp256r1
    regenerate: always
    owner: "{{ item.owner }}"
    group: root
    mode: "0400"
  loop: "{{ pki_certificates }}"
  loop_control:
    label: "{{ item.name }}"

- name: Create the certificate requests
  community.crypto.openssl_csr_pipe:
    privatekey_path: "/etc/holdfast/tls/{{ item.name }}/new.key"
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
  register: __pki_new_requests
  changed_when: false

- name: Sign the new certificates on the control machine
  community.crypto.x509_certificate_pipe:
    csr_content: "{{ item.csr }}"
    provider: ownca
    ownca_path: "{{ pki_ca_file }}"
    ownca_privatekey_path: "{{ pki_ca_key_file }}"
    ownca_privatekey_passphrase: "{{ pki_ca_passphrase }}"
    ownca_not_before: "{{ __pki_not_before }}"
    ownca_not_after: "+{{ pki_certificate_days | int }}d"
  loop: "{{ __pki_new_requests.results }}"
  loop_control:
    label: "{{ item.item.name }}"
  register: __pki_new_certificates
  delegate_to: localhost
  become: false

- name: Stage the new certificates
  ansible.builtin.copy:
    content: "{{ item.certificate }}"
    dest: "/etc/holdfast/tls/{{ item.item.item.name }}/new.crt"
    owner: root
    group: root
    mode: "0644"
  loop: "{{ __pki_new_certificates.results }}"
  loop_control:
    label: "{{ item.item.item.name }}"

- name: Switch to the new keys and certificates
  ansible.builtin.command: sh -c 'mv new.key tls.key && mv new.crt tls.crt'
  args:
    chdir: "/etc/holdfast/tls/{{ item.name }}"
  loop: "{{ pki_certificates }}"
  loop_control:
    label: "{{ item.name }}"
  changed_when: true
