- name: Power on the host
  ansible.builtin.command:
    argv: "{{ drill_power_on_command | split + [inventory_hostname] }}"
  delegate_to: localhost
  become: false
  changed_when: true

- name: Reset the connection
  ansible.builtin.meta: reset_connection

- name: Wait for the host to boot
  ansible.builtin.wait_for_connection:
    timeout: "{{ drill_boot_seconds | int }}"
