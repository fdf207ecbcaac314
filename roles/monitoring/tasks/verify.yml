# Runs the checklist's monitoring checks on a monitor.
- name: Check scraping, rule evaluation and alert delivery
  monitoring_looks:
    url: "https://{{ monitoring_bind_address }}:{{ __monitoring_ports.prometheus }}"
    username: "{{ monitoring_username }}"
    password: "{{ monitoring_password }}"
    ca_file: /etc/holdfast/exporters/ca.pem
    name: "{{ inventory_hostname }}"
    monitors: "{{ monitoring_monitors | length }}"
    log_hosts: "{{ monitoring_hosts | map(attribute='name') | list }}"
    pages: [/consoles/start.html]
    tells: "{{ monitoring_receivers | length > 0 }}"
    heartbeat: "{{ monitoring_heartbeat_url | length > 0 }}"
  register: monitoring_checklist
