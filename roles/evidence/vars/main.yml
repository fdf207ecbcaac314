# Set by the callback plugin holdfast_evidence, and empty without it: the run's name, runbook, operator and pid, the names of its extra
# variables, and `gate`, which confirms that no phase starts after a failed one.
evidence_current_run: "{{ lookup('ansible.builtin.env', 'HOLDFAST_RUN') | default('{}', true) | from_json }}"

__evidence_checkout_file: "{{ evidence_lock_file | dirname }}/deployed.json"
# Playbooks and these runbooks apply the inventory to the hosts. The other runbooks are for incidents, and a stale checkout must not stop them.
__evidence_deploys: >-
  {{ evidence_current_run.runbook | default('')
     in ['', 'change_zones', 'deploy', 'replace_host', 'roll_back', 'rotate_certificates', 'rotate_secrets', 'switch_format', 'update_hosts'] }}
__evidence_deploys_tokens: >-
  {{ evidence_current_run.runbook | default('') == 'recover' or (__evidence_deploys and evidence_current_run.runbook | default('') != 'rotate_certificates') }}

# Written by the failover agent, and by holdfast-backup-keep.
__evidence_failovers_directory: /var/lib/holdfast-failover
__evidence_restore_tests_directory: /var/lib/holdfast-restore-tests
