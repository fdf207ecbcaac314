- name: Assert that people have a strong password
  ansible.builtin.assert:
    that: monitoring_password | length >= 16
    fail_msg: monitoring_password needs 16 characters or more. Set vault_monitoring_password; playbooks/secrets.yml makes it.
    quiet: true

- name: Verify the alert receivers
  ansible.builtin.import_tasks: receivers.yml

- name: Record whom nobody wakes
  ansible.builtin.debug:
    msg: >-
      {{ 'monitoring_receivers is empty: alerts are shown on the monitors and told to nobody. ' if not monitoring_receivers else '' }}{{
         'monitoring_heartbeat_url is empty: if both monitors are gone nobody notices.' if monitoring_heartbeat_url == '' else '' }}
  when: not monitoring_receivers or monitoring_heartbeat_url == ''
  run_once: true
