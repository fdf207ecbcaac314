# Writes the credentials for holdfast-restic, and the files in __backup_access_more, to __backup_access_directory.
- name: Install restic's credentials and wrapper
  host_files:
    owner: root
    group: root
    files:
      - directory: "{{ __backup_access_directory }}"
        mode: "0700"
      - dest: "{{ __backup_access_directory }}/{{ item.name }}"
        content: "{{ item.content }}"
        mode: "0400"
        secret: true
        loop: "{{ __backup_access_files }}"
      # Credentials for other repository types.
      - absent: "{{ __backup_access_directory }}/{{ item }}"
        loop: >-
          {{ ['ca.pem', 'system_cas', 's3_credentials', 'ssh_config', 'ssh_key', 'known_hosts']
          | difference(__backup_access_files | map(attribute='name')) }}
      - dest: "{{ __backup_programs }}/holdfast-restic"
        src: holdfast-restic
        mode: "0755"
