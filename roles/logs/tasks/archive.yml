# Long-term storage: uploads the audit log every hour, next to the host's backups.
- name: Set up the archive repository
  ansible.builtin.include_role:
    name: backup
    tasks_from: log_repository

- name: Install the archive script and its units
  host_files:
    owner: root
    group: root
    files:
      - dest: /usr/local/lib/holdfast/holdfast_textfile.py
        src: "{{ role_path }}/../_common/module_utils/holdfast_textfile.py"
        mode: "0644"
      - dest: /usr/local/lib/holdfast/holdfast-logs-send
        src: holdfast-logs-send
        mode: "0755"
      - dest: /etc/systemd/system/holdfast-logs-archive.timer
        src: holdfast-logs-archive.timer
        mode: "0644"
      - dest: /etc/systemd/system/holdfast-logs-archive.service
        template: holdfast-logs-archive.service.j2
        mode: "0644"
  register: __logs_archive_files

- name: Start the archive timer
  host_units:
    name: holdfast-logs-archive.timer
    state: started
    enabled: true
    daemon_reload: "{{ __logs_archive_files is changed }}"
  when: not (ansible_check_mode and __logs_archive_files is changed)
