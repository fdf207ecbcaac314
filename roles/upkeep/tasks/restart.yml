# Reboots the host, and stops the run if it does not come back. Stopped containers stay stopped.
- name: Reboot the host
  block:
    - name: Reboot and wait for the host
      ansible.builtin.reboot:
        reboot_timeout: "{{ upkeep_boot_seconds | int }}"
      when: upkeep_restart_command == ''

    - name: Reboot the host from the control machine
      ansible.builtin.command:
        argv: "{{ upkeep_restart_command | split + [inventory_hostname] }}"
      delegate_to: localhost
      become: false
      changed_when: true
      when: upkeep_restart_command != ''

    - name: Reset the connection
      ansible.builtin.meta: reset_connection

    - name: Wait for the connection
      ansible.builtin.wait_for_connection:
        timeout: "{{ upkeep_boot_seconds | int }}"

    - name: Wait for the boot to finish
      ansible.builtin.command: timeout {{ upkeep_boot_seconds | int }} systemctl is-system-running --wait
      register: __upkeep_running
      changed_when: false
      failed_when: __upkeep_running.stdout not in ['running', 'degraded']
  rescue:
    - name: Report that the host did not come back
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }} did not come back within {{ upkeep_boot_seconds }} s of its reboot:
          {{ ansible_failed_result.msg | default('its services did not start') }}. The other hosts are
          still serving and will not be touched. Check its console, and rerun this command once SSH works.
          If the host is lost, use runbooks/replace_host.yml -e host={{ inventory_hostname }}.
