# A rule that watches a missing directory would stop all later rules from loading.
- name: Create the watched directories
  host_files:
    owner: root
    group: root
    files:
      - directory: /etc/holdfast
        mode: "0755"
      - directory: /opt/holdfast
        mode: "0755"
      - directory: /etc/docker
        mode: "0755"
      - directory: /etc/modprobe.d
        mode: "0755"
      - directory: /var/log/holdfast
        group: adm
        mode: "0750"

- name: Write the rules
  ansible.builtin.copy:
    src: holdfast.rules
    dest: /etc/audit/rules.d/60-holdfast.rules
    owner: root
    group: root
    mode: "0640"
  register: __audit_rules
  when: not (ansible_check_mode and __audit_packages is changed)
