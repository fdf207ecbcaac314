- name: Check that the backup certificate exists
  ansible.builtin.import_tasks: certificate.yml

- name: Create the directories
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: directory
    owner: "{{ item.owner }}"
    group: root
    mode: "{{ item.mode }}"
  loop:
    - {path: /etc/holdfast/backup, owner: root, mode: "0755"}
    - {path: /etc/holdfast/backup/secrets, owner: "10002", mode: "0500"}
    - {path: /usr/local/lib/holdfast, owner: root, mode: "0755"}
    - {path: "{{ backup_metrics_directory }}", owner: root, mode: "0755"}
  loop_control:
    label: "{{ item.path }}"

- name: Create a store for each node
  ansible.builtin.file:
    path: "{{ backup_store_directory }}/{{ item.name }}"
    state: directory
    owner: "10002"
    group: root
    mode: "0700"
  loop: "{{ backup_nodes }}"
  loop_control:
    label: "{{ item.name }}"

- name: Write the password of the Redis backup user
  ansible.builtin.copy:
    content: "{{ backup_redis_password }}"
    dest: /etc/holdfast/backup/secrets/redis_password
    owner: "10002"
    group: root
    mode: "0400"
  diff: false
  no_log: true

- name: Configure access to the repository
  ansible.builtin.import_tasks: access.yml

- name: Write the backup settings
  ansible.builtin.copy:
    content: "{{ __backup_settings | to_nice_json }}\n"
    dest: /etc/holdfast/backup/settings.json
    owner: root
    group: root
    mode: "0644"

- name: Install the metric file writer
  ansible.builtin.import_tasks: ../../_common/tasks/textfile.yml

- name: Install the backup script
  ansible.builtin.copy:
    src: holdfast-backup
    dest: /usr/local/lib/holdfast/holdfast-backup
    owner: root
    group: root
    mode: "0755"
  when: not ansible_check_mode or backup_image != ''

- name: Write the backup service and timer
  ansible.builtin.template:
    src: "{{ item }}.j2"
    dest: "/etc/systemd/system/{{ item }}"
    owner: root
    group: root
    mode: "0644"
  loop: [holdfast-backup@.service, holdfast-backup@.timer]
  register: __backup_units

- name: Write the backup containers' Compose file
  ansible.builtin.template:
    src: backup.yaml.j2
    dest: /opt/holdfast/backup.yaml
    owner: root
    group: root
    mode: "0644"
  when: not ansible_check_mode or backup_image != ''
