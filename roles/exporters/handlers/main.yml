- name: Restart the host exporter
  ansible.builtin.service:
    name: prometheus-node-exporter
    state: restarted
  when: not ansible_check_mode

- name: Reload the containers exporter
  # Do not signal with `docker kill`: Docker treats that as a manual stop, and would not start the container after a
  # reboot.
  ansible.builtin.command: docker exec metrics bash -c 'kill -USR2 1'
  changed_when: true
  when: not ansible_check_mode
