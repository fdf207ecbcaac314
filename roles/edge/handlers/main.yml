- name: Reload the edge
  # Not `docker kill --signal`: Docker treats any kill as a manual stop, and would not start the container after a
  # reboot.
  ansible.builtin.command: docker exec edge bash -c 'kill -USR2 1'
  changed_when: true
  when: not ansible_check_mode
