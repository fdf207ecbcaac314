- name: Install the update check
  host_files:
    owner: root
    group: root
    files:
      - directory: /usr/local/lib/holdfast
        mode: "0755"
      - dest: /usr/local/lib/holdfast/inspect.sh
        src: "{{ role_path }}/../images/files/inspect.sh"
        mode: "0644"
      - dest: /usr/local/lib/holdfast/holdfast_textfile.py
        src: "{{ role_path }}/../_common/module_utils/holdfast_textfile.py"
        mode: "0644"
      - dest: /usr/local/lib/holdfast/upkeep_reboot.py
        src: "{{ role_path }}/module_utils/upkeep_reboot.py"
        mode: "0644"
      - dest: /usr/local/lib/holdfast/holdfast-updates
        src: holdfast-updates
        mode: "0755"
      - dest: /etc/systemd/system/holdfast-updates.service
        src: holdfast-updates.service
        mode: "0644"
      - dest: /etc/systemd/system/holdfast-updates.timer
        src: holdfast-updates.timer
        mode: "0644"
  register: __upkeep_files

- name: Start the update check's timer
  host_units:
    name: holdfast-updates.timer
    state: started
    enabled: true
    daemon_reload: "{{ __upkeep_files is changed }}"
  when: not (ansible_check_mode and __upkeep_files is changed)

- name: Record that upkeep has succeeded
  ansible.builtin.command: /usr/local/lib/holdfast/holdfast-updates upkeep-done
  changed_when: true
  when: upkeep_succeeded | bool
