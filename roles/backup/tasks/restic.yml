- name: Install restic
  host_packages:
    name: "{{ ['restic'] + (['openssh-client'] if __backup_kind == 'sftp' else []) }}"
  register: __backup_packages
