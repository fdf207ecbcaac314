- name: Remove the nodes that have left, and set their data aside
  ansible.builtin.script: >-
    leave.sh retire {{ ([backup_metrics_directory | default('/var/lib/prometheus/node-exporter')] + __membership_plan.leaving) | map('quote') | join(' ') }}
  when: __membership_plan.leaving | length > 0
