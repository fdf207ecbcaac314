- name: Create the forwarder's directories
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    mode: "0755"
  loop: [/usr/local/lib/holdfast, /var/lib/prometheus/node-exporter]

- name: Install the forwarder, its settings and its systemd unit
  host_files:
    owner: root
    group: root
    files:
      - dest: /etc/holdfast/logs/forward.json
        content: "{{ __logs_receiver | to_nice_json }}\n"
        mode: "0644"
      - dest: /usr/local/lib/holdfast/holdfast_textfile.py
        src: "{{ role_path }}/../_common/module_utils/holdfast_textfile.py"
        mode: "0644"
      - dest: /usr/local/lib/holdfast/holdfast-logs-send
        src: holdfast-logs-send
        mode: "0755"
      - dest: /etc/systemd/system/holdfast-logs-forward.service
        src: holdfast-logs-forward.service
        mode: "0644"
  vars:
    __logs_receiver:
      name: "{{ inventory_hostname }}"
      host: "{{ logs_forward_host }}"
      port: "{{ logs_forward_port | int }}"
      ca: "{{ lookup('given_pem', logs_forward_ca_file) if logs_forward_ca_file else '' }}"
      hides_addresses: "{{ logs_hides_addresses | bool }}"
  register: __logs_forward_files

# Also restart if __logs_files changed: the forwarder runs the same script as the sender, and program.yml may have
# updated it already.
- name: Start the forwarder, or restart it after a change
  host_units:
    name: holdfast-logs-forward
    state: >-
      {{ 'restarted' if __logs_forward_files is changed or __logs_files | default({}) is changed else 'started' }}
    enabled: true
    daemon_reload: "{{ __logs_forward_files is changed }}"
  when: not ansible_check_mode
