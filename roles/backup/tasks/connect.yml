# Sets up access to a repository, without creating it or uploading anything.
- name: Install restic
  ansible.builtin.import_tasks: restic.yml

- name: Create the directories for restic's wrapper and credentials
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: directory
    owner: root
    group: root
    mode: "{{ item.mode }}"
  loop:
    - {path: "{{ __backup_programs }}", mode: "0755"}
    - {path: "{{ __backup_access_directory | dirname }}", mode: "0755"}
  loop_control:
    label: "{{ item.path }}"

- name: Configure access to the repository
  ansible.builtin.import_tasks: access.yml
