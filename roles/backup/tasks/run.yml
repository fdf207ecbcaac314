- name: Start the backup containers and wait until they are healthy
  host_containers:
    services: "{{ __backup_services }}"
    dependencies: false
    wait: true
    wait_timeout: 60
  when: not ansible_check_mode or (backup_image != '' and __backup_packages is not changed)

- name: Start the timers
  host_units:
    name: "{{ backup_nodes | map(attribute='name') | map('regex_replace', '.+', 'holdfast-backup@\\g<0>.timer') }}"
    state: started
    enabled: true
    daemon_reload: "{{ __backup_files is changed }}"
  when: not (ansible_check_mode and __backup_files is changed)
