# A rule that watches a missing directory would stop all later rules from loading.
- name: Create the watched directories
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: directory
    owner: root
    group: "{{ item.group }}"
    mode: "{{ item.mode }}"
  loop:
    - {path: /etc/holdfast, group: root, mode: "0755"}
    - {path: /opt/holdfast, group: root, mode: "0755"}
    - {path: /etc/docker, group: root, mode: "0755"}
    - {path: /etc/modprobe.d, group: root, mode: "0755"}
    - {path: /var/log/holdfast, group: adm, mode: "0750"}
  loop_control:
    label: "{{ item.path }}"

- name: Write the rules
  ansible.builtin.copy:
    src: holdfast.rules
    dest: /etc/audit/rules.d/60-holdfast.rules
    owner: root
    group: root
    mode: "0640"
  register: __audit_rules
  when: not (ansible_check_mode and __audit_packages is changed)
