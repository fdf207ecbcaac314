- name: Create the program directory
  ansible.builtin.file:
    path: /usr/local/lib/holdfast
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: Install the update check
  ansible.builtin.copy:
    src: "{{ role_path }}/{{ item.src }}"
    dest: "{{ item.directory }}/{{ item.src | basename }}"
    owner: root
    group: root
    mode: "{{ item.mode }}"
  loop:
    - {directory: /usr/local/lib/holdfast, src: ../images/files/inspect.sh, mode: "0644"}
    - {directory: /usr/local/lib/holdfast, src: ../_common/module_utils/holdfast_textfile.py, mode: "0644"}
    - {directory: /usr/local/lib/holdfast, src: module_utils/upkeep_reboot.py, mode: "0644"}
    - {directory: /usr/local/lib/holdfast, src: files/holdfast-updates, mode: "0755"}
    - {directory: /etc/systemd/system, src: files/holdfast-updates.service, mode: "0644"}
    - {directory: /etc/systemd/system, src: files/holdfast-updates.timer, mode: "0644"}
  loop_control:
    label: "{{ item.src | basename }}"
  register: __upkeep_files

- name: Start the update check's timer
  ansible.builtin.systemd_service:
    name: holdfast-updates.timer
    state: started
    enabled: true
    daemon_reload: "{{ __upkeep_files is changed }}"
  when: not (ansible_check_mode and __upkeep_files is changed)

- name: Record that upkeep has succeeded
  ansible.builtin.command: /usr/local/lib/holdfast/holdfast-updates upkeep-done
  changed_when: true
  when: upkeep_succeeded | bool
