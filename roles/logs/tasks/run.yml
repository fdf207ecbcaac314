- name: Start rsyslog and the logrotate timer
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: started
    enabled: true
    daemon_reload: "{{ __logs_units is changed }}"
  loop: [rsyslog.service, logrotate.timer]
  when: not (ansible_check_mode and __logs_packages is changed)

- name: Restart rsyslog now if its configuration changed
  ansible.builtin.meta: flush_handlers
