# Clients get the custom certificate. Other edges send this host's name by SNI and get the private CA's certificate,
# which they trust. Only certificates are copied to the world-readable file, even if the source also holds a key.
- name: Write the custom certificate, its key and the SNI certificate list
  host_files:
    owner: root
    group: root
    files:
      - directory: /etc/holdfast/edge/given
        mode: "0755"
        when: edge_certificate_file != ''
      - dest: /etc/holdfast/edge/given/tls.crt
        content: "{{ __edge_given_certificates }}"
        mode: "0644"
        when: edge_certificate_file != ''
      - dest: /etc/holdfast/edge/given/tls.key
        content: "{{ lookup('given_pem', edge_key_file, want='key', beside=edge_certificate_file) }}"
        owner: "10003"
        mode: "0400"
        secret: true
        when: edge_certificate_file != ''
      - dest: /etc/holdfast/edge/certificates.list
        template: certificates.list.j2
        mode: "0644"
  when: edge_certificate_file != '' or edge_acme_names | length > 0
  notify: Reload the edge

- name: Remove a custom certificate that is no longer configured
  host_files:
    files:
      - absent: "/etc/holdfast/edge/{{ item }}"
        loop: [given/tls.key, given/tls.crt]
  when: edge_certificate_file == ''
