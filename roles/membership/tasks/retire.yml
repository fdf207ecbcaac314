- name: Remove the departed nodes and save their data
  ansible.builtin.script: >-
    leave.sh retire {{ ([backup_metrics_directory | default('/var/lib/prometheus/node-exporter')]
    + membership_change.leaving) | map('quote') | join(' ') }}
  when: membership_change.leaving | length > 0
