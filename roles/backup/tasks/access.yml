# What holdfast-restic needs to reach the repository, in __backup_access_directory, beside the files __backup_access_more.
- name: Create the directory of what restic needs to know
  ansible.builtin.file:
    path: "{{ __backup_access_directory }}"
    state: directory
    owner: root
    group: root
    mode: "0700"

- name: Write what restic needs to know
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

- name: Remove what another kind of repository needed
  ansible.builtin.file:
    path: "{{ __backup_access_directory }}/{{ item }}"
    state: absent
  loop: "{{ ['ca.pem', 'system_cas', 's3_credentials', 'ssh_config', 'ssh_key', 'known_hosts'] | difference(__backup_access_files | map(attribute='name')) }}"

- name: Write the program that starts restic with it
  ansible.builtin.copy:
    src: holdfast-restic
    dest: "{{ __backup_programs }}/holdfast-restic"
    owner: root
    group: root
    mode: "0755"
