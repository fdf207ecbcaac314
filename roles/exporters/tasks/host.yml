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
  host_packages:
    name: prometheus-node-exporter
  register: __exporters_packages
  when: __exporters_found.stdout_lines | first | default('') != 'installed'

- name: Write the exporter's directories, certificate and key
  host_files:
    owner: root
    group: root
    files:
      - directory: "/etc/holdfast/exporters{{ item }}"
        mode: "0755"
        loop: "{{ [''] + (['/containers', '/containers/tls', '/nodes'] if exporters_containers else []) }}"
      # The exporter rereads these for each request, so a renewal needs no restart. The containers mount role pki's
      # files directly.
      - dest: "/etc/holdfast/exporters/{{ item }}"
        remote_src: "/etc/holdfast/tls/monitoring/{{ item }}"
        owner: prometheus
        mode: "0400"
        loop: [tls.crt, tls.key, ca.pem]
        when: not (ansible_check_mode and __exporters_packages is changed)

- name: Configure the node exporter's collectors and allowed clients
  host_files:
    owner: root
    group: root
    files:
      - dest: /etc/holdfast/exporters/web.yml
        template: web.yml.j2
        mode: "0644"
      - dest: /etc/default/prometheus-node-exporter
        template: node-exporter.env.j2
        mode: "0644"
  notify: Restart the host exporter

- name: Start the node exporter
  host_units:
    name: prometheus-node-exporter
    state: "{{ 'restarted' if __exporters_found.stdout_lines | length > 1 else 'started' }}"
    enabled: true
  when: not (ansible_check_mode and __exporters_packages is changed)
