# Stops playbooks during a recovery, because they would serve and back up half-restored nodes.
- name: Read the recovery record
  ansible.builtin.import_tasks: read.yml

- name: Assert that no recovery is unfinished
  ansible.builtin.assert:
    that: __recovery_record.activated | default(true)
    fail_msg: >-
      A recovery of {{ inventory_hostname }} has begun, and has not restored the data yet.
      Resume it with `holdfast-deploy run recover -i INVENTORY`. To abandon it, reinstall the hosts.
    quiet: true
