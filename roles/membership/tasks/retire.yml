- name: Remove the departed nodes and save their data
  ansible.builtin.script: >-
    leave.sh retire {{ ([backup_metrics_directory | default('/var/lib/prometheus/node-exporter')] + __membership_plan.leaving) | map('quote') | join(' ') }}
  when: __membership_plan.leaving | length > 0
