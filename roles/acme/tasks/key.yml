# All edges share one key, so that one certificate serves them all and a new edge needs no ACME order.
- name: Create the edges' key and certificate request on the control machine
  delegate_to: localhost
  become: false
  when: not ansible_check_mode or acme_key_file is file
  block:
    # Leave an existing key alone, including its file mode, which Git does not preserve.
    - name: Create the edges' key
      community.crypto.openssl_privatekey:
        path: "{{ acme_key_file }}"
        type: ECC
        curve: secp256r1
        passphrase: "{{ acme_key_passphrase }}"
        cipher: auto
        mode: "0600"
      when: acme_key_file is not file

    - name: Create the certificate request
      community.crypto.openssl_csr:
        path: "{{ __acme_request_file }}"
        privatekey_path: "{{ acme_key_file }}"
        privatekey_passphrase: "{{ acme_key_passphrase }}"
        subject_alt_name: "{{ acme_names | map('regex_replace', '^', 'DNS:') | list }}"
