- name: Write the CA's certificate for each service
  host_files:
    owner: root
    group: root
    files:
      - dest: "/etc/holdfast/tls/{{ item.name }}/ca.pem"
        content: "{{ lookup('given_pem', pki_ca_file) }}"
        mode: "0644"
        loop: "{{ pki_certificates }}"
  register: __pki_trusted
  changed_when: __pki_trusted is changed and __pki_dry_run is undefined
