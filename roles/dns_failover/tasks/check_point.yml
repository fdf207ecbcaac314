# A dry run of point, for a runbook's Preflight: refuses whatever point would refuse, and changes nothing.
- name: Dry-run the DNS change
  ansible.builtin.import_tasks: point.yml
  check_mode: true
  vars: {__dns_failover_dry_run: true}
