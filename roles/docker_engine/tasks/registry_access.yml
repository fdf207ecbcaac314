- name: Create the directories for the registry's CA and credentials
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: directory
    owner: root
    group: root
    mode: "{{ item.mode }}"
  loop:
    - {path: "/etc/docker/certs.d/{{ docker_engine_registry_address }}", mode: "0755"}
    - {path: /root/.docker, mode: "0700"}
  loop_control:
    label: "{{ item.path }}"

- name: Write the registry's CA certificate
  ansible.builtin.copy:
    content: "{{ lookup('given_pem', docker_engine_registry_ca_file) }}"
    dest: "/etc/docker/certs.d/{{ docker_engine_registry_address }}/ca.crt"
    owner: root
    group: root
    mode: "0644"
  when: not ansible_check_mode or docker_engine_registry_ca_file is file

- name: Write the registry's credentials
  ansible.builtin.template:
    src: config.json.j2
    dest: /root/.docker/config.json
    owner: root
    group: root
    mode: "0600"
  diff: false
  no_log: true
