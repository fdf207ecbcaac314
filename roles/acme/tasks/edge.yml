# The edge does not read this key. holdfast-certificates-renew hands it over together with a matching certificate, so a
# new key causes no gap.
- name: Install the edges' key
  when: not ansible_check_mode or acme_key_file is file
  block:
    - name: Decrypt the edges' key on the control machine
      ansible.builtin.command:
        argv: [openssl, pkey, -in, "{{ acme_key_file }}", -passin, stdin]
        stdin: "{{ acme_key_passphrase }}"
      register: __acme_key
      changed_when: false
      failed_when: __acme_key.rc is not defined  # the next task reports an error, which no_log would hide
      check_mode: false
      no_log: true
      delegate_to: localhost
      become: false

    - name: Assert that the key was decrypted
      ansible.builtin.assert:
        that: __acme_key.rc == 0
        fail_msg: >-
          Cannot decrypt {{ acme_key_file }}: {{ __acme_key.stderr }}. Delete it and run holdfast-deploy site, which
          orders a new certificate.
        quiet: true

    - name: Write the edges' key
      ansible.builtin.copy:
        content: "{{ __acme_key.stdout }}\n"
        dest: /etc/holdfast/certificates/public.key
        owner: root
        group: root
        mode: "0400"
      register: __acme_key_written
      diff: false
      no_log: true

    - name: Fetch the certificate before a new edge starts
      ansible.builtin.systemd_service:
        name: holdfast-certificates-renew.service
        state: restarted
      when: __acme_key_written is changed and not ansible_check_mode
