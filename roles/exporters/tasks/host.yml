# An interrupted run may have written the settings without restarting the exporter, leaving it without TLS.
- name: Check whether the node exporter is installed and running with its current settings
  ansible.builtin.shell:
    cmd: |
      dpkg-query --show --showformat='${db:Status-Status}\n' prometheus-node-exporter || exit 0
      find /etc/default/prometheus-node-exporter /etc/holdfast/exporters/web.yml \
        -newermt "$(systemctl show -P StateChangeTimestamp prometheus-node-exporter)"
  register: __exporters_found
  changed_when: false
  failed_when: __exporters_found.rc not in [0, 1]  # 1: its settings are not written yet
  check_mode: false

- name: Install the node exporter
  ansible.builtin.apt:
    name: prometheus-node-exporter
    state: present
    install_recommends: false
    lock_timeout: 900
  register: __exporters_packages
  when: __exporters_found.stdout_lines | first | default('') != 'installed'

- name: Create the configuration directories
  ansible.builtin.file:
    path: "/etc/holdfast/exporters{{ item }}"
    state: directory
    owner: root
    group: root
    mode: "0755"
  loop: "{{ [''] + (['/containers', '/containers/tls', '/nodes'] if exporters_containers else []) }}"

# The exporter rereads these for each request, so a renewal needs no restart. The containers mount role pki's files
# directly.
- name: Write the exporter's certificate and key
  ansible.builtin.copy:
    src: "/etc/holdfast/tls/monitoring/{{ item }}"
    remote_src: true
    dest: "/etc/holdfast/exporters/{{ item }}"
    owner: prometheus
    group: root
    mode: "0400"
  loop: [tls.crt, tls.key, ca.pem]
  when: not (ansible_check_mode and __exporters_packages is changed)

- name: Configure the node exporter's collectors and allowed clients
  ansible.builtin.template:
    src: "{{ item.src }}"
    dest: "{{ item.dest }}"
    owner: root
    group: root
    mode: "0644"
  loop:
    - {src: web.yml.j2, dest: /etc/holdfast/exporters/web.yml}
    - {src: node-exporter.env.j2, dest: /etc/default/prometheus-node-exporter}
  loop_control:
    label: "{{ item.dest }}"
  notify: Restart the host exporter

- name: Start the node exporter
  ansible.builtin.systemd_service:
    name: prometheus-node-exporter
    state: "{{ 'restarted' if __exporters_found.stdout_lines | length > 1 else 'started' }}"
    enabled: true
  when: not (ansible_check_mode and __exporters_packages is changed)
