# Refuses a region's first start if it has backups: empty nodes would serve clients, and their snapshots would become
# the newest.
- name: Look for the host's snapshots on the operations host
  ansible.builtin.command:
    argv: [ls, "{{ backup_server_directory }}/{{ inventory_hostname }}/snapshots"]
  register: __backup_stored
  delegate_to: "{{ backup_server_host }}"
  changed_when: false
  failed_when: __backup_stored.rc not in [0, 2]  # 2: there is no repository
  when: __backup_kind == 'rest'

- name: Look for the host's snapshots off-site
  when: __backup_kind != 'rest'
  block:
    - name: Set up access to the repository
      ansible.builtin.import_tasks: connect.yml

    - name: List the snapshots
      ansible.builtin.command:
        argv: "{{ ['timeout', __backup_open_seconds | string] + __backup_restic + ['--no-lock', 'list', 'snapshots'] }}"
      register: __backup_listed
      changed_when: false
      failed_when: __backup_listed.rc not in [0, 10, 12]  # 10: there is no repository; 12: wrong password

- name: Assert that the repository has no backups of an earlier deployment
  ansible.builtin.assert:
    that: __backup_earlier.stdout == '' and __backup_earlier.rc != 12
    fail_msg: >-
      {{ inventory_hostname }} is empty, but {{ __backup_repository_base }} has backups of a
      host of that name{{ ', under another password' if __backup_earlier.rc == 12 else '' }}.
      No node was started and no backup was changed. To bring that data back, run `holdfast-deploy run recover
      -i INVENTORY` with the inventory of that deployment. To start without it, set
      {{ 'backup_server_directory' if __backup_kind == 'rest' else 'backup_repository' }} to a new location.
    quiet: true
  vars:
    __backup_earlier: "{{ __backup_stored if __backup_kind == 'rest' else __backup_listed }}"
