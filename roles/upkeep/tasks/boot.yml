- name: Install the boot and shutdown programs
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: /usr/local/lib/holdfast/
    owner: root
    group: root
    mode: "0755"
    directory_mode: "0755"
  loop: [holdfast-drain, holdfast-repair-logs]

- name: Find the containers' logs
  docker_root:
  register: __upkeep_docker

- name: Write the boot and shutdown units
  ansible.builtin.template:
    src: "{{ item }}.j2"
    dest: /etc/systemd/system/{{ item }}
    owner: root
    group: root
    mode: "0644"
  loop: [holdfast-boot.service, holdfast-drain.service]
  register: __upkeep_boot_units

- name: Enable the boot and shutdown units
  ansible.builtin.systemd_service:
    name: holdfast-drain.service
    state: started
    enabled: true
    daemon_reload: "{{ __upkeep_boot_units is changed }}"
  when: not (ansible_check_mode and __upkeep_boot_units is changed)
