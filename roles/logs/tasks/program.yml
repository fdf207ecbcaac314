# Installs and starts __logs_program (`send` or `collect`), configured with __logs_settings.
- name: Create the directories
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: directory
    owner: root
    group: root
    mode: "{{ item.mode }}"
  loop:
    - {path: "/etc/holdfast/logs/{{ __logs_program }}", mode: "0700"}
    - {path: /usr/local/lib/holdfast, mode: "0755"}
  loop_control:
    label: "{{ item.path }}"
  register: __logs_directories

# Copy the host's monitoring certificate, so that a renewed one shows as a change and restarts the program.
- name: Write the certificate and key
  ansible.builtin.copy:
    src: "/etc/holdfast/tls/monitoring/{{ item }}"
    remote_src: true
    dest: "/etc/holdfast/logs/{{ __logs_program }}/{{ item }}"
    owner: root
    group: root
    mode: "0400"
  loop: [tls.crt, tls.key, ca.pem]
  when: not (ansible_check_mode and __logs_directories is changed)
  register: __logs_keys

- name: Write the settings
  ansible.builtin.copy:
    content: "{{ __logs_settings | to_nice_json }}\n"
    dest: "/etc/holdfast/logs/{{ __logs_program }}/settings.json"
    owner: root
    group: root
    mode: "0400"
  register: __logs_written

- name: Install the metric file writer
  ansible.builtin.import_tasks: ../../_common/tasks/textfile.yml

- name: Install the script and its systemd unit
  ansible.builtin.copy:
    src: "holdfast-logs-{{ __logs_program }}{{ item.suffix }}"
    dest: "{{ item.directory }}/holdfast-logs-{{ __logs_program }}{{ item.suffix }}"
    owner: root
    group: root
    mode: "{{ item.mode }}"
  loop:
    - {directory: /usr/local/lib/holdfast, suffix: "", mode: "0755"}
    - {directory: /etc/systemd/system, suffix: .service, mode: "0644"}
  loop_control:
    label: "{{ item.directory }}"
  register: __logs_files

- name: Start the service, or restart it after a change
  ansible.builtin.systemd_service:
    name: "holdfast-logs-{{ __logs_program }}"
    state: >-
      {{ 'restarted' if __logs_keys is changed or __logs_written is changed or __logs_files is changed else 'started' }}
    enabled: true
    daemon_reload: "{{ __logs_files is changed }}"
  when: not ansible_check_mode
