__membership_marker_file: /etc/holdfast/changing.json
__membership_log: /run/holdfast-members.log
__membership_reports: >-
  {{ dict(__membership_hosts | zip(__membership_hosts | map('extract', hostvars, '__membership_report'))) }}
__membership_hosts: >-
  {{ membership_regions.values() | map(attribute='nodes') | flatten | map(attribute='host') | unique }}
