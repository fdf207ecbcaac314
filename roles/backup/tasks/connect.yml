# Sets up access to a repository, without creating it or uploading anything.
- name: Install restic
  ansible.builtin.import_tasks: restic.yml

- name: Create the directories for restic's wrapper and credentials
  host_files:
    owner: root
    group: root
    files:
      - directory: "{{ __backup_programs }}"
        mode: "0755"
      - directory: "{{ __backup_access_directory | dirname }}"
        mode: "0755"

- name: Configure access to the repository
  ansible.builtin.import_tasks: access.yml
