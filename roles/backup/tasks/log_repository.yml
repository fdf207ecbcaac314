# A repository for the host's audit log, within that of its nodes, so that the same server and the same keys do for both. Role logs fills it.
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
