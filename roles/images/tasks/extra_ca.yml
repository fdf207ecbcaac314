- name: Write the extra CA certificates for the build
  ansible.builtin.copy:
    content: "{{ lookup('given_pem', images_extra_ca_certificates) }}"
    dest: "{{ images_build_directory }}/extra_ca.pem"
    owner: root
    group: root
    mode: "0644"
  when: images_extra_ca_certificates != ''
