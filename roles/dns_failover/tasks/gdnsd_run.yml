- name: Start the health checker and gdnsd
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: >-
      {{ 'restarted' if item == 'holdfast-dns-watch.service' and __dns_failover_watch_unit is changed else 'started' }}
    enabled: true
    daemon_reload: true
  loop: [holdfast-dns-watch.service, gdnsd.service]
  when: not (ansible_check_mode and (__dns_failover_packages is changed or __dns_failover_directories is changed))

- name: Verify this server's answers
  ansible.builtin.include_tasks: answers.yml
  when: not ansible_check_mode
