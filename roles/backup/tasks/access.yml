# Writes the credentials for holdfast-restic, and the files in __backup_access_more, to __backup_access_directory.
- name: Create the directory for restic's credentials
  ansible.builtin.file:
    path: "{{ __backup_access_directory }}"
    state: directory
    owner: root
    group: root
    mode: "0700"

- name: Write restic's credentials
  ansible.builtin.copy:
    content: "{{ item.content }}"
    dest: "{{ __backup_access_directory }}/{{ item.name }}"
    owner: root
    group: root
    mode: "0400"
  loop: "{{ __backup_access_files }}"
  loop_control:
    label: "{{ item.name }}"
  diff: false
  no_log: true

- name: Remove credentials for other repository types
  ansible.builtin.file:
    path: "{{ __backup_access_directory }}/{{ item }}"
    state: absent
  loop: >-
    {{ ['ca.pem', 'system_cas', 's3_credentials', 'ssh_config', 'ssh_key', 'known_hosts']
    | difference(__backup_access_files | map(attribute='name')) }}

- name: Install the restic wrapper
  ansible.builtin.copy:
    src: holdfast-restic
    dest: "{{ __backup_programs }}/holdfast-restic"
    owner: root
    group: root
    mode: "0755"
