# Creates the repository for role logs' audit log archive. It lies inside the host's backup repository, so the same
# server and credentials work for both.
- name: Install restic
  ansible.builtin.import_tasks: restic.yml

- name: Set up the audit log repository
  vars:
    __backup_repository_within: /logs
    __backup_access_directory: /etc/holdfast/logs/archive
  block:
    - name: Configure access to the repository
      ansible.builtin.import_tasks: access.yml

    - name: Create the repository
      ansible.builtin.import_tasks: repository.yml
