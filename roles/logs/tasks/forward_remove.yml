- name: Stop the forwarder
  ansible.builtin.systemd_service:
    name: holdfast-logs-forward
    state: stopped
    enabled: false

# Remove the unit file last: as long as it exists, the next run repeats an interrupted removal.
- name: Remove the forwarder's files and the operational log
  ansible.builtin.shell: |
    set -e
    rm -f /var/lib/prometheus/node-exporter/holdfast_logs_forward.prom /etc/holdfast/logs/forward.json
    rm -f /var/log/holdfast/operational.jsonl* /var/lib/holdfast/logs/forwarded-*
    rm /etc/systemd/system/holdfast-logs-forward.service
  changed_when: true
