# Stops the edge at once, dropping its connections. It stays stopped, even across a reboot, until unfence.yml.
- name: Stop the edge and drop its connections
  ansible.builtin.command:
    cmd: timeout 20 docker compose stop --timeout 0 edge
    chdir: /opt/holdfast
  changed_when: true

- name: Verify that the edge's ports are closed
  ansible.builtin.wait_for:
    host: "{{ edge_bind_address }}"
    port: "{{ item }}"
    state: stopped
    timeout: 5
  loop: ["{{ edge_cp_port | int }}", "{{ edge_ap_port | int }}"]
