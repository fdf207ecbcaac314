# Sets up the audit log collector on a monitor.
- name: Create the collector's directories
  host_files:
    owner: root
    group: root
    files:
      - directory: /var/log/holdfast/hosts
        group: adm
        mode: "0750"
      - directory: /var/lib/prometheus/node-exporter
        mode: "0755"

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
  host_packages:
    name: lnav

- name: Install the lnav log format
  host_files:
    owner: root
    group: root
    files:
      - directory: /etc/lnav/formats/holdfast
        mode: "0755"
      - dest: /etc/lnav/formats/holdfast/holdfast.json
        src: lnav.json
        mode: "0644"
