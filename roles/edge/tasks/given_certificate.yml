# Clients get the custom certificate. Other edges send this host's name by SNI and get the private CA's certificate,
# which they trust. Only certificates are copied to the world-readable file, even if the source also holds a key.
- name: Create the custom certificate's directory
  ansible.builtin.file:
    path: /etc/holdfast/edge/given
    state: directory
    owner: root
    group: root
    mode: "0755"
  when: edge_certificate_file != ''

- name: Write the custom certificate
  ansible.builtin.copy:
    content: "{{ __edge_given_certificates }}"
    dest: /etc/holdfast/edge/given/tls.crt
    owner: root
    group: root
    mode: "0644"
  when: edge_certificate_file != ''
  notify: Reload the edge

- name: Write the custom certificate's key
  ansible.builtin.copy:
    content: "{{ lookup('given_pem', edge_key_file, want='key', beside=edge_certificate_file) }}"
    dest: /etc/holdfast/edge/given/tls.key
    owner: "10003"
    group: root
    mode: "0400"
  diff: false
  no_log: true
  when: edge_certificate_file != ''
  notify: Reload the edge

- name: Write the SNI certificate list
  ansible.builtin.template:
    src: certificates.list.j2
    dest: /etc/holdfast/edge/certificates.list
    owner: root
    group: root
    mode: "0644"
  when: edge_certificate_file != '' or edge_acme_names | length > 0
  notify: Reload the edge

- name: Remove a custom certificate that is no longer configured
  ansible.builtin.file:
    path: "/etc/holdfast/edge/{{ item }}"
    state: absent
  loop: [given/tls.key, given/tls.crt]
  when: edge_certificate_file == ''
