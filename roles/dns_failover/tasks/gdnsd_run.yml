- name: Start the health checker, or restart it after a change
  host_units:
    name: holdfast-dns-watch.service
    state: "{{ 'restarted' if __dns_failover_watch_unit is changed else 'started' }}"
    enabled: true
    daemon_reload: true
  when: &installed >-
    not (ansible_check_mode and (__dns_failover_packages is changed or __dns_failover_directories is changed))

- name: Start gdnsd
  host_units:
    name: gdnsd.service
    state: started
    enabled: true
  when: *installed

- name: Verify this server's answers
  ansible.builtin.include_tasks: answers.yml
  when: not ansible_check_mode
