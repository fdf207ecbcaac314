# Installs and starts __logs_program (`send` or `collect`), configured with __logs_settings.
- name: Install the program, its settings and its certificate
  host_files:
    owner: root
    group: root
    files:
      - directory: "/etc/holdfast/logs/{{ __logs_program }}"
        mode: "0700"
      - directory: /usr/local/lib/holdfast
        mode: "0755"
      # Copy the host's monitoring certificate, so that a renewed one shows as a change and restarts the program.
      - dest: "/etc/holdfast/logs/{{ __logs_program }}/{{ item }}"
        remote_src: "/etc/holdfast/tls/monitoring/{{ item }}"
        mode: "0400"
        loop: [tls.crt, tls.key, ca.pem]
      - dest: "/etc/holdfast/logs/{{ __logs_program }}/settings.json"
        content: "{{ __logs_settings | to_nice_json }}\n"
        mode: "0400"
      - dest: /usr/local/lib/holdfast/holdfast_textfile.py
        src: "{{ role_path }}/../_common/module_utils/holdfast_textfile.py"
        mode: "0644"
      - dest: "/usr/local/lib/holdfast/holdfast-logs-{{ __logs_program }}"
        src: "holdfast-logs-{{ __logs_program }}"
        mode: "0755"
      - dest: "/etc/systemd/system/holdfast-logs-{{ __logs_program }}.service"
        src: "holdfast-logs-{{ __logs_program }}.service"
        mode: "0644"
  register: __logs_files

- name: Start the service, or restart it after a change
  host_units:
    name: "holdfast-logs-{{ __logs_program }}"
    state: "{{ 'restarted' if __logs_files is changed else 'started' }}"
    enabled: true
    daemon_reload: "{{ __logs_files is changed }}"
  when: not ansible_check_mode
