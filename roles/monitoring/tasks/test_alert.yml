- name: Verify the alert receivers
  ansible.builtin.import_tasks: receivers.yml

- name: Assert that there are receivers
  ansible.builtin.assert:
    that: monitoring_receivers | length > 0
    fail_msg: >-
      monitoring_receivers is empty, so alerts reach nobody. Set it as docs/monitoring.md shows, then run
      holdfast-deploy monitoring -i {{ inventory_dir | quote }}
    quiet: true

# This task always runs in check mode, so `changed` means that the deployed file differs from the inventory.
- name: Compare the deployed configuration with the inventory
  ansible.builtin.template:
    src: alertmanager.yml.j2
    dest: /etc/holdfast/monitoring/alertmanager.yml
    mode: "0400"
  register: __monitoring_deployed
  check_mode: true
  diff: false

- name: Assert that the monitor has the inventory's receivers
  ansible.builtin.assert:
    that: __monitoring_deployed is not changed
    fail_msg: >-
      Alertmanager's configuration on {{ inventory_hostname }} differs from the inventory, so the test would not use
      your receivers. First run holdfast-deploy monitoring -i {{ inventory_dir | quote }}
    quiet: true

- name: Send a test alert through each receiver
  monitoring_test_alert:
    url: "https://{{ monitoring_bind_address }}:{{ __monitoring_ports.alertmanager }}"
    username: "{{ monitoring_username }}"
    password: "{{ monitoring_password }}"
    ca_file: /etc/holdfast/exporters/ca.pem
    name: "{{ inventory_hostname }}"
    receivers: "{{ (__monitoring_all_receivers if monitoring_heartbeat_url else monitoring_receivers) | to_json }}"
  register: __monitoring_tested

- name: Show the result of each receiver
  ansible.builtin.debug:
    msg: "{{ __monitoring_tested.report }}"
  when: __monitoring_tested is not skipped
