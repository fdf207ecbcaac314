# Sets up the audit log collector on a monitor.
- name: Create the collector's directories
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: directory
    owner: root
    group: "{{ item.group }}"
    mode: "{{ item.mode }}"
  loop:
    - {path: /var/log/holdfast/hosts, group: adm, mode: "0750"}
    - {path: /var/lib/prometheus/node-exporter, group: root, mode: "0755"}
  loop_control:
    label: "{{ item.path }}"

- name: Set up the log collector
  ansible.builtin.import_tasks: program.yml
  vars:
    __logs_program: collect
    __logs_settings:
      address: "{{ logs_bind_address }}"
      port: "{{ logs_port | int }}"
      hosts: "{{ logs_senders }}"
      days: "{{ logs_collected_days | int }}"
      max_bytes: "{{ logs_collected_max_bytes | int }}"

- name: Install lnav
  ansible.builtin.apt:
    name: lnav
    state: present
    install_recommends: false
    lock_timeout: 900

- name: Create lnav's format directory
  ansible.builtin.file:
    path: /etc/lnav/formats/holdfast
    state: directory
    owner: root
    group: root
    mode: "0755"

- name: Install the lnav log format
  ansible.builtin.copy:
    src: lnav.json
    dest: /etc/lnav/formats/holdfast/holdfast.json
    owner: root
    group: root
    mode: "0644"
