# Configures restic's REST server, for rest: repositories.
- name: Check whether the repository server has its certificate
  ansible.builtin.stat:
    path: /etc/holdfast/tls/backup/tls.crt
  register: __backup_certificate

- name: Assert that the repository server has its certificate
  ansible.builtin.assert:
    that: __backup_certificate.stat.exists or ansible_check_mode
    fail_msg: >-
      {{ inventory_hostname }} has no /etc/holdfast/tls/backup/tls.crt. Set backup_wanted to true in the inventory's group_vars/all/backup.yml and run
      `holdfast-deploy site -i INVENTORY`.
    quiet: true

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
