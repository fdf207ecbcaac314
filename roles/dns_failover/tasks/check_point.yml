# A dry run of point.yml, for a runbook's Preflight. Fails wherever point.yml would refuse, and changes nothing.
- name: Dry-run the DNS change
  ansible.builtin.import_tasks: point.yml
  check_mode: true
  vars:
    __dns_failover_dry_run: true
