- name: Start the repository server and its timers
  host_units:
    name: >-
      {{ (['restic-rest-server.service'] if __backup_kind == 'rest' else [])
      + ['holdfast-backup-keep.timer', 'holdfast-restore-drill.timer'] }}
    state: started
    enabled: true
    daemon_reload: "{{ __backup_server_files is changed or __backup_server_configuration is changed }}"
  when: not (ansible_check_mode and (__backup_server_packages is changed or __backup_server_files is changed))

- name: Restart the repository server now if its configuration changed
  ansible.builtin.meta: flush_handlers

- name: Wait for the repository server
  ansible.builtin.wait_for:
    port: "{{ backup_server_port | int }}"
    timeout: 30
  when: not ansible_check_mode and __backup_kind == 'rest'
