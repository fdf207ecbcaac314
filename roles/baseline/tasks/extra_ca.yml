- name: Write the extra CA certificates
  ansible.builtin.copy:
    content: "{{ lookup('given_pem', baseline_extra_ca_certificates) }}"
    dest: /usr/local/share/ca-certificates/holdfast-extra.crt
    owner: root
    group: root
    mode: "0644"
  when: baseline_extra_ca_certificates != ''
  notify: Reload the CA certificates
