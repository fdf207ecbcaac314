- name: Find the containers' logs
  docker_root:
  register: __upkeep_docker

- name: Install the boot and shutdown programs and their units
  host_files:
    owner: root
    group: root
    files:
      - directory: /usr/local/lib/holdfast
        mode: "0755"
      - dest: "/usr/local/lib/holdfast/{{ item }}"
        src: "{{ item }}"
        mode: "0755"
        loop: [holdfast-drain, holdfast-repair-logs]
      - dest: "/etc/systemd/system/{{ item }}"
        template: "{{ item }}.j2"
        mode: "0644"
        loop: [holdfast-boot.service, holdfast-drain.service]
  register: __upkeep_boot_files

- name: Enable the boot and shutdown units
  host_units:
    name: holdfast-drain.service
    state: started
    enabled: true
    daemon_reload: "{{ __upkeep_boot_files is changed }}"
  when: not (ansible_check_mode and __upkeep_boot_files is changed)
