- name: Create the TLS directories
  host_files:
    owner: root
    group: root
    files:
      - directory: "/etc/holdfast/tls/{{ item.name }}"
        mode: "0755"
        loop: "{{ pki_certificates }}"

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

- name: Sign the certificates that are missing, outdated or due
  ansible.builtin.include_tasks: issue.yml
  when: pki_outdated | default(true) or __pki_keys is changed
