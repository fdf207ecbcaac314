- name: Check whether the backup certificate exists
  ansible.builtin.stat:
    path: /etc/holdfast/tls/backup/tls.crt
  register: __backup_certificate

- name: Assert that the backup certificate exists
  ansible.builtin.assert:
    that: __backup_certificate.stat.exists or ansible_check_mode
    fail_msg: >-
      {{ inventory_hostname }} has no /etc/holdfast/tls/backup/tls.crt. Set backup_wanted to true in the inventory's
      group_vars/all/backup.yml and run `holdfast-deploy site -i INVENTORY`.
    quiet: true
