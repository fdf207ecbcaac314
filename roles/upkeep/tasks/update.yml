# Installs Debian's updates, and reboots if that is requested or the updates need it. Needs updates.yml.
- name: Assert that the host is not the control machine
  ansible.builtin.assert:
    that: not upkeep_host_state.control or upkeep_reboot == 'false'
    fail_msg: >-
      {{ inventory_hostname }} is the control machine, and rebooting it would end this run. Nothing was changed there.
      Run this from another machine, or add -e reboot=false and reboot it manually.
    quiet: true

- name: Install Debian's updates
  ansible.builtin.apt:
    upgrade: dist
    lock_timeout: 900
    dpkg_options: force-confdef,force-confold
  register: __upkeep_installed
  until: __upkeep_installed is succeeded
  retries: 1
  delay: 10

- name: Check whether a reboot is needed
  ansible.builtin.import_tasks: look.yml

- name: Reboot the host
  ansible.builtin.include_tasks: restart.yml
  when: upkeep_reboot == 'true' or (upkeep_reboot == '' and upkeep_host_state.restart != '')
