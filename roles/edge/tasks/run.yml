- name: Replace an outdated edge without refusing connections
  ansible.builtin.script: >-
    replace.sh {{ __edge_addresses | join(',') }} {{ edge_cp_port | int }} {{ edge_ap_port | int }}
  register: __edge_replaced
  changed_when: "'The edge is replaced' in __edge_replaced.stdout"
  when: not ansible_check_mode

- name: Start the edge and wait until it is healthy
  host_containers:
    services: [edge]
    wait: true
    wait_timeout: 60
  when: not ansible_check_mode or edge_image != ''

- name: Reload the edge now if its configuration changed
  ansible.builtin.meta: flush_handlers

- name: Load a new certificate or CA
  ansible.builtin.command:
    cmd: /usr/local/lib/holdfast/holdfast-certificates-load edge
    removes: /usr/local/lib/holdfast/holdfast-certificates-load
  register: __edge_tls
  changed_when: "'Reloaded' in __edge_tls.stdout"
  when: not ansible_check_mode
