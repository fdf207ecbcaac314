- name: Create the directories
  host_files:
    owner: root
    group: root
    files:
      - directory: /etc/holdfast/logs
        mode: "0755"
      - directory: /var/log/holdfast
        group: adm
        mode: "0750"
      - directory: /etc/systemd/system/rsyslog.service.d
        mode: "0755"
      - directory: /etc/systemd/system/logrotate.timer.d
        mode: "0755"

- name: Find the containers' logs
  docker_root:
  register: __logs_docker

- name: Validate and write the rsyslog configuration
  ansible.builtin.template:
    src: rsyslog.conf.j2
    dest: /etc/holdfast/logs/rsyslog.conf
    owner: root
    group: root
    mode: "0644"
    validate: rsyslogd -N1 -f %s
  when: not (ansible_check_mode and __logs_packages is changed)
  notify: Restart rsyslog

- name: Validate and write the logrotate configuration
  ansible.builtin.template:
    src: logrotate.j2
    dest: /etc/logrotate.d/holdfast
    owner: root
    group: root
    mode: "0644"
    validate: logrotate --debug %s
  when: not (ansible_check_mode and __logs_packages is changed)

- name: Write the systemd drop-ins
  host_files:
    owner: root
    group: root
    files:
      - dest: /etc/systemd/system/rsyslog.service.d/60-holdfast.conf
        src: rsyslog.service.conf
        mode: "0644"
      - dest: /etc/systemd/system/logrotate.timer.d/60-holdfast.conf
        src: logrotate.timer.conf
        mode: "0644"
  register: __logs_units
  notify: Restart rsyslog
