- name: Create the directories
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: directory
    owner: root
    group: "{{ item.group }}"
    mode: "{{ item.mode }}"
  loop:
    - {path: /etc/holdfast/logs, group: root, mode: "0755"}
    - {path: /var/log/holdfast, group: adm, mode: "0750"}
    - {path: /etc/systemd/system/rsyslog.service.d, group: root, mode: "0755"}
    - {path: /etc/systemd/system/logrotate.timer.d, group: root, mode: "0755"}
  loop_control:
    label: "{{ item.path }}"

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
  ansible.builtin.copy:
    src: "{{ item.src }}"
    dest: "{{ item.dest }}"
    owner: root
    group: root
    mode: "0644"
  loop:
    - {src: rsyslog.service.conf, dest: /etc/systemd/system/rsyslog.service.d/60-holdfast.conf}
    - {src: logrotate.timer.conf, dest: /etc/systemd/system/logrotate.timer.d/60-holdfast.conf}
  loop_control:
    label: "{{ item.dest }}"
  register: __logs_units
  notify: Restart rsyslog
