# An existing CA is left alone, including the modes of its files, which Git does not preserve.
- name: Create the CA on the control machine
  delegate_to: localhost  # ansible_connection in the inventory would override a play's `connection: local`
  become: false
  when: __pki_new_ca_file is not file
  block:
    - name: Create the CA's directory
      ansible.builtin.file:
        path: "{{ __pki_new_ca_key_file | dirname }}"
        state: directory
        mode: "0700"
      when: __pki_new_ca_key_file | dirname is not directory

    - name: Create the CA's key
      community.crypto.openssl_privatekey:
        path: "{{ __pki_new_ca_key_file }}"
        type: ECC
        curve: secp256r1
        passphrase: "{{ pki_ca_passphrase }}"
        cipher: auto
        mode: "0600"
        regenerate: never
      when: not ansible_check_mode or __pki_new_ca_key_file | dirname is directory

    - name: Create the CA's certificate request
      community.crypto.openssl_csr_pipe:
        privatekey_path: "{{ __pki_new_ca_key_file }}"
        privatekey_passphrase: "{{ pki_ca_passphrase }}"
        common_name: Holdfast CA
        basic_constraints: ["CA:TRUE", "pathlen:0"]
        basic_constraints_critical: true
        key_usage: [keyCertSign, cRLSign]
        key_usage_critical: true
        create_subject_key_identifier: true
      register: __pki_ca_request
      changed_when: false
      when: not ansible_check_mode or __pki_new_ca_key_file is file

    - name: Create the CA's certificate
      community.crypto.x509_certificate:
        path: "{{ __pki_new_ca_file }}"
        csr_content: "{{ __pki_ca_request.csr }}"
        privatekey_path: "{{ __pki_new_ca_key_file }}"
        privatekey_passphrase: "{{ pki_ca_passphrase }}"
        provider: selfsigned
        selfsigned_not_before: "{{ __pki_not_before }}"
        selfsigned_not_after: "+{{ pki_ca_days | int }}d"
        ignore_timestamps: true
        mode: "0644"
      when: not ansible_check_mode or __pki_new_ca_key_file is file
