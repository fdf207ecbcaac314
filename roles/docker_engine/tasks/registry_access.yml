- name: Write the registry's CA certificate and credentials
  host_files:
    owner: root
    group: root
    files:
      - directory: "/etc/docker/certs.d/{{ docker_engine_registry_address }}"
        mode: "0755"
      - directory: /root/.docker
        mode: "0700"
      - dest: "/etc/docker/certs.d/{{ docker_engine_registry_address }}/ca.crt"
        content: "{{ lookup('given_pem', docker_engine_registry_ca_file) }}"
        mode: "0644"
        when: not ansible_check_mode or docker_engine_registry_ca_file is file
      - dest: /root/.docker/config.json
        template: config.json.j2
        mode: "0600"
        secret: true
