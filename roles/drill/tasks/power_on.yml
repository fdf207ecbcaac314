- name: Power on the host
  ansible.builtin.command:
    argv: >-
      {{ __drill_processes + ['after', drill_directory, '300']
      + (drill_power_on_command or 'false') | split + [inventory_hostname] }}
  register: __drill_powered_on
  delegate_to: localhost
  become: false
  changed_when: true
  failed_when: false  # some commands fail for a host that is already running, so only the connection counts

- name: Reset the connection
  ansible.builtin.meta: reset_connection

- name: Check that the host is back
  block:
    - name: Wait for the host to boot
      ansible.builtin.wait_for_connection:
        timeout: "{{ drill_boot_seconds | int if __drill_powered_on.rc == 0 else 10 }}"
  rescue:
    - name: Report that the host is still down
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }} is still down. Power it on yourself: drill_power_on_command
          {{ 'exited with ' ~ __drill_powered_on.rc if drill_power_on_command else 'is not set' }}.
          {{ __drill_powered_on.stderr | default('') }}
