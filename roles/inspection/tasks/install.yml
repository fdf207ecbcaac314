- name: Install the inspection
  host_files:
    owner: root
    group: root
    files:
      - directory: /usr/local/lib/holdfast
        mode: "0755"
      - dest: /usr/local/lib/holdfast/holdfast_textfile.py
        src: "{{ role_path }}/../_common/module_utils/holdfast_textfile.py"
        mode: "0644"
      - dest: /usr/local/lib/holdfast/holdfast_inspection.py
        src: "{{ role_path }}/module_utils/holdfast_inspection.py"
        mode: "0644"
      - dest: /etc/holdfast/inspection.json
        content: "{{ inspection_expected | to_nice_json }}\n"
        mode: "0644"
      - dest: /usr/local/lib/holdfast/holdfast-inspect
        src: holdfast-inspect
        mode: "0755"
      - dest: "/etc/systemd/system/{{ item }}"
        src: "{{ item }}"
        mode: "0644"
        loop: [holdfast-inspect.service, holdfast-inspect.timer]
  register: __inspection_files

- name: Start the inspection's timer
  host_units:
    name: holdfast-inspect.timer
    state: started
    enabled: true
    daemon_reload: "{{ __inspection_files is changed }}"
  when:
    - "'holdfast-inspect.timer' in inspection_expected.units"
    - not (ansible_check_mode and __inspection_files is changed)

- name: End the alert about what was repaired  # noqa: command-instead-of-module
  ansible.builtin.command: systemctl start holdfast-inspect.service
  changed_when: false
  when:
    - "'holdfast-inspect.timer' in inspection_expected.units"
    - inspection_found.differences | default([]) | length > 0 and not ansible_check_mode
