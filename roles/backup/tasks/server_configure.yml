- name: Create the directories
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: directory
    owner: root
    group: root
    mode: "{{ item.mode }}"
  loop:
    - {path: /etc/holdfast/backup_server, mode: "0700"}
    - {path: /usr/local/lib/holdfast, mode: "0755"}
    - {path: "{{ backup_metrics_directory }}", mode: "0755"}
  loop_control:
    label: "{{ item.path }}"
  when: not (ansible_check_mode and __backup_server_packages is changed)

- name: Configure access to remote repositories
  ansible.builtin.import_tasks: access.yml
  vars:
    __backup_access_directory: /etc/holdfast/backup_server/restic
    __backup_access_more: []
  when: __backup_kind != 'rest' and not (ansible_check_mode and __backup_server_packages is changed)

- name: Write the repository password
  ansible.builtin.copy:
    content: "{{ backup_repository_password }}"
    dest: /etc/holdfast/backup_server/repository_password
    owner: root
    group: root
    mode: "0400"
  diff: false
  no_log: true
  when: not (ansible_check_mode and __backup_server_packages is changed)

- name: Write the retention and drill settings
  ansible.builtin.copy:
    content: "{{ __backup_server_settings | to_nice_json }}\n"
    dest: /etc/holdfast/backup_server/settings.json
    owner: root
    group: root
    mode: "0644"
  when: not (ansible_check_mode and __backup_server_packages is changed)

- name: Install the metric file writer
  ansible.builtin.import_tasks: ../../_common/tasks/textfile.yml

- name: Install the maintenance script
  ansible.builtin.copy:
    src: holdfast-backup-keep
    dest: /usr/local/lib/holdfast/holdfast-backup-keep
    owner: root
    group: root
    mode: "0755"
  when: not (ansible_check_mode and __backup_server_packages is changed)

- name: Write the maintenance services and timers
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: "/etc/systemd/system/{{ item }}"
    owner: root
    group: root
    mode: "0644"
  loop:
    - holdfast-backup-keep.service
    - holdfast-backup-keep.timer
    - holdfast-restore-drill.service
    - holdfast-restore-drill.timer
  register: __backup_server_units
