# Long-term storage: uploads the audit log every hour, next to the host's backups.
- name: Set up the archive repository
  ansible.builtin.include_role:
    name: backup
    tasks_from: log_repository

- name: Install the metric file writer
  ansible.builtin.import_tasks: ../../_common/tasks/textfile.yml

- name: Install the archive script and timer
  ansible.builtin.copy:
    src: "{{ item.name }}"
    dest: "{{ item.directory }}/{{ item.name }}"
    owner: root
    group: root
    mode: "{{ item.mode }}"
  loop:
    - {directory: /usr/local/lib/holdfast, name: holdfast-logs-send, mode: "0755"}
    - {directory: /etc/systemd/system, name: holdfast-logs-archive.timer, mode: "0644"}
  loop_control:
    label: "{{ item.name }}"
  register: __logs_archive_files

- name: Install the archive service
  ansible.builtin.template:
    src: holdfast-logs-archive.service.j2
    dest: /etc/systemd/system/holdfast-logs-archive.service
    owner: root
    group: root
    mode: "0644"
  register: __logs_archive_service

- name: Start the archive timer
  ansible.builtin.systemd_service:
    name: holdfast-logs-archive.timer
    state: started
    enabled: true
    daemon_reload: "{{ __logs_archive_files is changed or __logs_archive_service is changed }}"
  when: not (ansible_check_mode and __logs_archive_files is changed)
