- name: Create the directories
  host_files:
    owner: root
    group: root
    files:
      - directory: /etc/holdfast/backup_server
        mode: "0700"
      - directory: /usr/local/lib/holdfast
        mode: "0755"
      - directory: "{{ backup_metrics_directory }}"
        mode: "0755"
  when: not (ansible_check_mode and __backup_server_packages is changed)

- name: Configure access to remote repositories
  ansible.builtin.import_tasks: access.yml
  vars:
    __backup_access_directory: /etc/holdfast/backup_server/restic
    __backup_access_more: []
  when: __backup_kind != 'rest' and not (ansible_check_mode and __backup_server_packages is changed)

- name: Install the maintenance script, its settings and its units
  host_files:
    owner: root
    group: root
    files:
      - dest: /etc/holdfast/backup_server/repository_password
        content: "{{ backup_repository_password }}"
        mode: "0400"
        secret: true
      - dest: /etc/holdfast/backup_server/settings.json
        content: "{{ __backup_server_settings | to_nice_json }}\n"
        mode: "0644"
      - dest: /usr/local/lib/holdfast/holdfast_textfile.py
        src: "{{ role_path }}/../_common/module_utils/holdfast_textfile.py"
        mode: "0644"
      - dest: /usr/local/lib/holdfast/holdfast-backup-keep
        src: holdfast-backup-keep
        mode: "0755"
      - dest: "/etc/systemd/system/{{ item }}"
        src: "{{ item }}"
        mode: "0644"
        loop:
          - holdfast-backup-keep.service
          - holdfast-backup-keep.timer
          - holdfast-restore-drill.service
          - holdfast-restore-drill.timer
  register: __backup_server_files
