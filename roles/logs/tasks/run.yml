- name: Start rsyslog and the logrotate timer
  host_units:
    name: [rsyslog.service, logrotate.timer]
    state: started
    enabled: true
    daemon_reload: "{{ __logs_units is changed }}"
  when: not (ansible_check_mode and __logs_packages is changed)

- name: Restart rsyslog now if its configuration changed
  ansible.builtin.meta: flush_handlers
