# Configures restic's REST server, for rest: repositories.
- name: Check that the backup certificate exists
  ansible.builtin.import_tasks: certificate.yml

- name: Create the directories of the repository server
  host_files:
    owner: root
    group: root
    files:
      - directory: "{{ backup_server_directory }}"
        owner: restic-rest-server
        mode: "0700"
      - directory: /etc/systemd/system/restic-rest-server.service.d
        mode: "0755"
  when: not (ansible_check_mode and __backup_server_packages is changed)

- name: Write the server's certificate, key and configuration
  host_files:
    owner: root
    group: root
    files:
      - dest: "/etc/restic-rest-server/{{ item }}"
        remote_src: "/etc/holdfast/tls/backup/{{ item }}"
        owner: restic-rest-server
        mode: "0400"
        loop: [tls.crt, tls.key]
      - dest: /etc/default/restic-rest-server
        template: restic-rest-server.env.j2
        mode: "0644"
      - dest: /etc/systemd/system/restic-rest-server.service.d/60-holdfast.conf
        template: restic-rest-server.conf.j2
        mode: "0644"
  register: __backup_server_configuration
  when: not (ansible_check_mode and __backup_server_packages is changed)
  notify: Restart the repository server
