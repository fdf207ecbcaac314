# Each monitor sends a test alert through each receiver. This pages whoever is on call. Exit code 2 unless every
# receiver accepts it.
#   holdfast-deploy test_alert -i INVENTORY [--limit MONITOR]
- name: Send a test alert through each receiver
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: always
  tasks:
    - name: Assert that there is a monitor to test
      ansible.builtin.assert:
        that: ansible_play_hosts_all | intersect(monitors_there) | length > 0
        fail_msg: >-
          {{ '--limit leaves out every monitor. Name one of ' ~ monitors_there | join(', ') if monitors_there else
             'This inventory has no monitor. Put a host into the group monitors, '
             ~ 'leave monitoring_wanted on, and run holdfast-deploy site' }}.
        quiet: true
      run_once: true

    - name: Test the receivers from each monitor
      ansible.builtin.include_role:
        name: monitoring
        tasks_from: test_alert
      when: inventory_hostname in monitors_there
