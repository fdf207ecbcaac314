# A renewed certificate, or another list of trusted CAs, is loaded while the node runs; connections that are there stay.
- name: Checksum the certificate and CA bundle
  ansible.builtin.command: sha256sum /etc/holdfast/tls/redis_node/tls.crt /etc/holdfast/tls/redis_node/ca.pem
  register: __redis_node_tls
  changed_when: false
  failed_when: __redis_node_tls.rc not in [0, 1]
  check_mode: false

- name: Read the checksum of the loaded certificate
  ansible.builtin.command: cat /etc/holdfast/redis/{{ item.name }}/tls.loaded
  loop: "{{ redis_node_nodes }}"
  loop_control:
    label: "{{ item.name }}"
  register: __redis_node_tls_loaded
  changed_when: false
  failed_when: __redis_node_tls_loaded.rc not in [0, 1]
  check_mode: false

# A node whose CA was replaced without overlap is not trusted by redis-cli any more; a restart is all that is left then.
- name: Reload the certificate on running nodes
  ansible.builtin.command:
    argv: [sh, -c, 'test -z "$(docker ps --quiet --filter "name=^$0\$")" || docker exec "$0" redis-cli -e config set "$@" || docker restart "$0"',
           "{{ item.0.name }}", tls-cert-file, /etc/redis/tls/tls.crt, tls-key-file, /etc/redis/tls/tls.key, tls-ca-cert-file, /etc/redis/tls/ca.pem]
  loop: "{{ redis_node_nodes | zip(__redis_node_tls_loaded.results) }}"
  loop_control:
    label: "{{ item.0.name }}"
  changed_when: true
  when: not ansible_check_mode and item.1.stdout != __redis_node_tls.stdout

- name: Record the loaded certificate
  ansible.builtin.copy:
    content: "{{ __redis_node_tls.stdout }}"
    dest: "/etc/holdfast/redis/{{ item.name }}/tls.loaded"
    owner: root
    group: root
    mode: "0644"
  loop: "{{ redis_node_nodes }}"
  loop_control:
    label: "{{ item.name }}"
