- name: Create the forwarder's directories
  ansible.builtin.file:
    path: "{{ item }}"
    state: directory
    mode: "0755"
  loop: [/usr/local/lib/holdfast, /var/lib/prometheus/node-exporter]

- name: Write the forwarder's settings
  ansible.builtin.copy:
    content: "{{ __logs_receiver | to_nice_json }}\n"
    dest: /etc/holdfast/logs/forward.json
    mode: "0644"
  vars:
    __logs_receiver:
      name: "{{ inventory_hostname }}"
      host: "{{ logs_forward_host }}"
      port: "{{ logs_forward_port | int }}"
      ca: "{{ lookup('given_pem', logs_forward_ca_file) if logs_forward_ca_file else '' }}"
      hides_addresses: "{{ logs_hides_addresses | bool }}"
  register: __logs_forward_settings

- name: Install the metric file writer
  ansible.builtin.import_tasks: ../../_common/tasks/textfile.yml

- name: Install the forwarder and its systemd unit
  ansible.builtin.copy:
    src: "{{ item.path | basename }}"
    dest: "{{ item.path }}"
    mode: "{{ item.mode }}"
  loop:
    - {path: /usr/local/lib/holdfast/holdfast-logs-send, mode: "0755"}
    - {path: /etc/systemd/system/holdfast-logs-forward.service, mode: "0644"}
  register: __logs_forward_files

# Also restart if __logs_files changed: the forwarder runs the same script as the sender, and program.yml may have
# updated it already.
- name: Start the forwarder, or restart it after a change
  ansible.builtin.systemd_service:
    name: holdfast-logs-forward
    state: >-
      {{ 'restarted' if [__logs_forward_settings, __logs_forward_files, __logs_files | default({})] | select('changed')
      | list else 'started' }}
    enabled: true
    daemon_reload: "{{ __logs_forward_files is changed }}"
  when: not ansible_check_mode
