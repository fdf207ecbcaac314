- name: Reload the CA certificates
  ansible.builtin.command: update-ca-certificates
  changed_when: true

- name: Restart the journal
  ansible.builtin.systemd_service:
    name: systemd-journald
    state: restarted

- name: Restart the time service
  ansible.builtin.systemd_service:
    name: chrony
    state: restarted
