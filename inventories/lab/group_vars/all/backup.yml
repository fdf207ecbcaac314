# Off for speed. To try backups, run sudo touch .lab/backups, then sudo bin/lab. Unlike -e, the file also applies to every later run.
backup_wanted: "{{ (lab_state_dir ~ '/backups') is exists }}"
backup_repository: "rest:https://{{ lab_address_prefix }}.15:8100/"
backup_repository_password: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/backup_repository_password') }}"
backup_server_secret: "{{ lookup('ansible.builtin.file', lab_state_dir ~ '/secrets/backup_server_secret') }}"
