# Configures restic's REST server, for rest: repositories.
- name: Check that the backup certificate exists
  ansible.builtin.import_tasks: certificate.yml

- name: Create the directories of the repository server
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: directory
    owner: "{{ item.owner }}"
    group: root
    mode: "{{ item.mode }}"
  loop:
    - {path: "{{ backup_server_directory }}", owner: restic-rest-server, mode: "0700"}
    - {path: /etc/systemd/system/restic-rest-server.service.d, owner: root, mode: "0755"}
  loop_control:
    label: "{{ item.path }}"
  when: not (ansible_check_mode and __backup_server_packages is changed)

- name: Write the server's certificate and key
  ansible.builtin.copy:
    src: "/etc/holdfast/tls/backup/{{ item }}"
    remote_src: true
    dest: "/etc/restic-rest-server/{{ item }}"
    owner: restic-rest-server
    group: root
    mode: "0400"
  loop: [tls.crt, tls.key]
  when: not (ansible_check_mode and __backup_server_packages is changed)
  notify: Restart the repository server

- name: Write the server's configuration
  ansible.builtin.template:
    src: "{{ item.src }}"
    dest: "{{ item.dest }}"
    owner: root
    group: root
    mode: "0644"
  loop:
    - {src: restic-rest-server.env.j2, dest: /etc/default/restic-rest-server}
    - {src: restic-rest-server.conf.j2, dest: /etc/systemd/system/restic-rest-server.service.d/60-holdfast.conf}
  loop_control:
    label: "{{ item.dest }}"
  register: __backup_server_configuration
  when: not (ansible_check_mode and __backup_server_packages is changed)
  notify: Restart the repository server
