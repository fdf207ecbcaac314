- name: Install the boot and shutdown programs
  ansible.builtin.copy:
    src: "{{ item.src }}"
    dest: "{{ item.directory }}/"
    owner: root
    group: root
    mode: "{{ item.mode }}"
    directory_mode: "0755"
  loop:
    - {directory: /usr/local/lib/holdfast, src: holdfast-drain, mode: "0755"}
    - {directory: /usr/local/lib/holdfast, src: holdfast-repair-logs, mode: "0755"}
    - {directory: /etc/systemd/system, src: holdfast-boot.service, mode: "0644"}
  loop_control:
    label: "{{ item.src }}"
  register: __upkeep_boot_files

- name: Write the shutdown unit
  ansible.builtin.template:
    src: holdfast-drain.service.j2
    dest: /etc/systemd/system/holdfast-drain.service
    owner: root
    group: root
    mode: "0644"
  register: __upkeep_drain_unit

- name: Enable the boot and shutdown units
  ansible.builtin.systemd_service:
    name: holdfast-drain.service
    state: started
    enabled: true
    daemon_reload: "{{ __upkeep_boot_files is changed or __upkeep_drain_unit is changed }}"
  when: not (ansible_check_mode and __upkeep_drain_unit is changed)
