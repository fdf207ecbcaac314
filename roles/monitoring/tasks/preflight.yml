- name: Assert that the monitoring password is long enough
  ansible.builtin.assert:
    that: monitoring_password | length >= 16
    fail_msg: >-
      monitoring_password needs at least 16 characters. Set vault_monitoring_password, or generate it with
      playbooks/secrets.yml.
    quiet: true

- name: Verify the alert receivers
  ansible.builtin.import_tasks: receivers.yml

- name: Check the runbook base URL
  ansible.builtin.import_tasks: base_url.yml

- name: Warn about a missing receiver or heartbeat
  ansible.builtin.debug:
    msg: >-
      {{ 'monitoring_receivers is empty: alerts appear on the monitors, but nobody is notified. '
         if not monitoring_receivers
         else '' }}{{ 'monitoring_heartbeat_url is empty: a failure of all monitors would go unnoticed.'
         if monitoring_heartbeat_url == '' else '' }}
  when: not monitoring_receivers or monitoring_heartbeat_url == ''
  run_once: true
