- name: Check that the backup certificate exists
  ansible.builtin.import_tasks: certificate.yml

- name: Create the directories, and write the password of the Redis backup user
  host_files:
    owner: root
    group: root
    files:
      - directory: /etc/holdfast/backup
        mode: "0755"
      - directory: /etc/holdfast/backup/secrets
        owner: "10002"
        mode: "0500"
      - directory: /usr/local/lib/holdfast
        mode: "0755"
      - directory: "{{ backup_metrics_directory }}"
        mode: "0755"
      - directory: "{{ backup_store_directory }}/{{ item.name }}"
        owner: "10002"
        mode: "0700"
        loop: "{{ backup_nodes }}"
      - dest: /etc/holdfast/backup/secrets/redis_password
        content: "{{ backup_redis_password }}"
        owner: "10002"
        mode: "0400"
        secret: true

- name: Configure access to the repository
  ansible.builtin.import_tasks: access.yml

- name: Install the backup script, its settings, its units and the Compose file
  host_files:
    owner: root
    group: root
    files:
      - dest: /etc/holdfast/backup/settings.json
        content: "{{ __backup_settings | to_nice_json }}\n"
        mode: "0644"
      - dest: /usr/local/lib/holdfast/holdfast_textfile.py
        src: "{{ role_path }}/../_common/module_utils/holdfast_textfile.py"
        mode: "0644"
      - dest: /usr/local/lib/holdfast/holdfast-backup
        src: holdfast-backup
        mode: "0755"
        when: not ansible_check_mode or backup_image != ''
      - dest: "/etc/systemd/system/{{ item }}"
        template: "{{ item }}.j2"
        mode: "0644"
        loop: [holdfast-backup@.service, holdfast-backup@.timer]
      - dest: /opt/holdfast/backup.yaml
        template: backup.yaml.j2
        mode: "0644"
        when: not ansible_check_mode or backup_image != ''
  register: __backup_files
