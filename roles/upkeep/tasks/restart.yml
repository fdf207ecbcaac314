# The host's system starts anew, and is there again, or the run stops here. Its containers that were stopped stay so.
- name: Have the host start anew
  block:
    - name: Restart the machine, and wait for it
      ansible.builtin.reboot:
        reboot_timeout: "{{ upkeep_boot_seconds | int }}"
      when: upkeep_restart_command == ''

    - name: Restart it from the control machine
      ansible.builtin.command:
        argv: "{{ upkeep_restart_command | split + [inventory_hostname] }}"
      delegate_to: localhost
      become: false
      changed_when: true
      when: upkeep_restart_command != ''

    - name: Reload the connection, as the old one ended with the old system
      ansible.builtin.meta: reset_connection

    - name: Wait for the host to answer
      ansible.builtin.wait_for_connection:
        timeout: "{{ upkeep_boot_seconds | int }}"

    - name: Wait for its services
      ansible.builtin.command: timeout {{ upkeep_boot_seconds | int }} systemctl is-system-running --wait
      register: __upkeep_running
      changed_when: false
      failed_when: __upkeep_running.stdout not in ['running', 'degraded']
  rescue:
    - name: Stop here, as the host is not back
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }} was restarted and is not back after {{ upkeep_boot_seconds }} s:
          {{ ansible_failed_result.msg | default('its services do not start') }}.
          The others serve, and no other host is touched. Look at its console. When it answers to SSH again, the same command goes on with it; if it is lost:
          runbooks/replace_host.yml -e host={{ inventory_hostname }}.
