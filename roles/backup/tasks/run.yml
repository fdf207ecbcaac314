- name: Check whether the containers are up to date
  compose_status:
    project_src: /opt/holdfast
    services: "{{ __backup_services }}"
  register: __backup_containers_status

- name: Start the backup containers and wait until they are healthy
  community.docker.docker_compose_v2:
    project_src: /opt/holdfast
    check_files_existing: false
    services: "{{ __backup_services }}"
    dependencies: false
    pull: never
    remove_orphans: false
    wait: true
    wait_timeout: 60
  when:
    - not __backup_containers_status.current
    - not ansible_check_mode or (backup_image != '' and __backup_packages is not changed)

- name: Start the timers
  ansible.builtin.systemd_service:
    name: "holdfast-backup@{{ item.name }}.timer"
    state: started
    enabled: true
    daemon_reload: "{{ __backup_files is changed }}"
  loop: "{{ backup_nodes }}"
  loop_control:
    label: "{{ item.name }}"
  when: not (ansible_check_mode and __backup_files is changed)
