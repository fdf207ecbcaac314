- name: Start Prometheus, Alertmanager and the blackbox exporter
  host_units:
    name: "{{ __monitoring_daemons | map(attribute='unit') | list }}"
    state: started
    enabled: true
  when: not (ansible_check_mode and __monitoring_packages | default({}) is changed)

# One monitor at a time, so that the other one keeps alerting.
- name: Restart or reload changed daemons and wait until they are ready
  monitoring_daemon:
    unit: "{{ item.unit }}"
    startup_files: "{{ item.startup }}"
    reload_files:
      - /etc/holdfast/monitoring/*.yml
      - /etc/holdfast/monitoring/rules/*
      - /etc/holdfast/monitoring/templates/*
    state_file: "/etc/holdfast/monitoring/{{ item.unit }}.applied"
    ready_url: "{{ item.ready }}"
    username: "{{ monitoring_username }}"
    password: "{{ monitoring_password }}"
    ca_file: /etc/holdfast/exporters/ca.pem
  loop: "{{ __monitoring_daemons }}"
  loop_control:
    label: "{{ item.unit }}"
  throttle: 1
  when: not ansible_check_mode
