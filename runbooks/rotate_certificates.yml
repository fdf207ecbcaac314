# Rotate the leaf certificates, or the CA and all certificates, without failing a request.
#
# When to use: renew=ca if a host was stolen or any key may have leaked, and well before the CA expires. renew=leaves
#   for routine key rotation; it revokes nothing, so the old certificates stay valid until they expire. Expiring
#   certificates renew themselves.
# When not to use: any host is down, or for a certificate that you supplied to the edge (roles/edge/README.md).
# Impact: none, if clients trust the new CA before stage=use. Open connections keep their old certificates.
# Duration: about a minute per host and stage.
# Rollback: rotate_certificates.yml (rotate again)
# Command: holdfast-deploy run rotate_certificates -i INVENTORY -e renew=ca -e stage=accept \
#   -e 'reason="a host was stolen"'
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_properties:
      applies_inventory: true
    runbook_arguments:
      renew:
        type: keyword
        choices: [leaves, ca]
        required: true
        help: "the leaf certificates only, or the CA too"
      stage:
        type: keyword
        choices: [accept, use, drop]
        required: true
        when: renew=ca
        help: >-
          three runs in this order; accept trusts both CAs (then give clients pki_ca_file), use signs with the new CA,
          drop trusts only the new CA
      confirm:
        metavar: leaves|<stage>
        help: skip the prompt
  tasks:
    - name: Validate the arguments
      ansible.builtin.import_role:
        name: evidence
        tasks_from: arguments
      run_once: true

- name: "1 Open: take the lock"
  hosts: zones:operations
  become: true
  any_errors_fatal: true
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role:
        name: evidence
        tasks_from: open

- name: "2 Preflight: check the stage"
  hosts: zones:operations
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check the client credentials
      ansible.builtin.import_role:
        name: drill
        tasks_from: credentials

    - name: Check that this is the next CA stage
      ansible.builtin.include_role:
        name: pki
        tasks_from: ca_stage_preflight
      when: renew == 'ca'

    - name: Choose the step and a peer to check each host from
      ansible.builtin.set_fact:
        step: "{{ stage if renew == 'ca' else 'leaves' }}"
        pki_seen_from: "{{ groups.zones | difference([inventory_hostname]) | first }}"

    - name: Check that no service still presents a certificate from the old CA
      ansible.builtin.include_role:
        name: pki
        tasks_from: served
      when: step == 'drop'

- name: "2 Preflight: check the regions"
  hosts: zones
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check that the inventory matches the deployed regions
      ansible.builtin.import_role:
        name: region
        tasks_from: recorded

- name: "3 Confirm: review the plan"
  hosts: zones:operations
  become: true
  tasks:
    - name: Show the plan and ask for confirmation
      ansible.builtin.import_role:
        name: evidence
        tasks_from: confirm
      vars:
        evidence_name: "{{ step }}"
        evidence_plan:
          - >-
            {{ {'leaves': 'Issue new keys and certificates for every service, signed by the current CA',
            'accept': 'Create a new CA, which every service trusts alongside the old one', 'use': 'Issue new keys and
            certificates for every service, signed by the new CA; clients that do not trust it yet will reject them',
            'drop': 'Stop trusting the old CA and delete its key'}[step] }}

- name: "4 Prepare: trust the new CA"
  hosts: zones:operations
  become: true
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Create the new CA
      ansible.builtin.include_role:
        name: pki
        tasks_from: ca_stage
      when: step == 'accept' and not ansible_check_mode and inventory_hostname == ansible_play_hosts_all | first

    - name: Record the checkout with its changed CA
      ansible.builtin.include_role:
        name: evidence
        tasks_from: deployed
      when: step == 'accept'

    - name: Note which checks pass
      ansible.builtin.include_role:
        name: safeguards
        tasks_from: begin
      vars:
        safeguards_step: service
      when: step == 'accept' and not ansible_check_mode

    - name: Distribute both CA certificates
      ansible.builtin.include_role:
        name: pki
        tasks_from: trust
      when: step == 'accept' and not ansible_check_mode

    - name: Reload the services
      ansible.builtin.include_role:
        name: pki
        tasks_from: reload
      when: step == 'accept' and not ansible_check_mode

    - name: Update the audit log archive's CA certificates
      ansible.builtin.include_role:
        name: backup
        tasks_from: log_repository
      when: step == 'accept' and not ansible_check_mode and logs_archive_wanted | bool

    - name: Check the zone before the next one changes
      ansible.builtin.include_role:
        name: safeguards
        tasks_from: end
      vars:
        safeguards_step: service
      when: step == 'accept' and not ansible_check_mode

- name: "5 Switch: issue new certificates"
  hosts: zones:operations
  become: true
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Make the new CA the signer
      ansible.builtin.include_role:
        name: pki
        tasks_from: ca_stage
      when: step == 'use' and not ansible_check_mode and inventory_hostname == ansible_play_hosts_all | first

    - name: Record the checkout with its changed CA
      ansible.builtin.include_role:
        name: evidence
        tasks_from: deployed
      when: step == 'use'

    - name: Note which checks pass
      ansible.builtin.include_role:
        name: safeguards
        tasks_from: begin
      vars:
        safeguards_step: service
      when: step in ['leaves', 'use'] and not ansible_check_mode

    - name: Issue new keys and certificates
      ansible.builtin.include_role:
        name: pki
        tasks_from: renew
      when: step in ['leaves', 'use'] and not ansible_check_mode

    - name: Reload the services
      ansible.builtin.include_role:
        name: pki
        tasks_from: reload
      when: step in ['leaves', 'use'] and not ansible_check_mode

    - name: Check the zone before the next one changes
      ansible.builtin.include_role:
        name: safeguards
        tasks_from: end
      vars:
        safeguards_step: service
      when: step in ['leaves', 'use'] and not ansible_check_mode

- name: "5 Switch: replace the future certificates"
  hosts: zones:operations
  become: true
  any_errors_fatal: true
  tasks:
    - name: Sign future certificates for the new keys
      ansible.builtin.include_role:
        name: pki
        tasks_from: supply
      when: step in ['leaves', 'use'] and not ansible_check_mode

- name: "6 Verify: check the served certificates"
  hosts: zones:operations
  become: true
  tasks:
    - name: Check the served certificates from another host
      ansible.builtin.include_role:
        name: pki
        tasks_from: served
      when: step in ['leaves', 'use'] and not ansible_check_mode

    - name: Test reads and writes through DNS
      ansible.builtin.include_role:
        name: drill
        tasks_from: client

- name: "7 Release: drop the old CA"
  hosts: zones:operations
  become: true
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Remove the old CA from the trust bundle
      ansible.builtin.include_role:
        name: pki
        tasks_from: ca_stage
      when: step == 'drop' and not ansible_check_mode and inventory_hostname == ansible_play_hosts_all | first

    - name: Record the checkout with its changed CA
      ansible.builtin.include_role:
        name: evidence
        tasks_from: deployed
      when: step == 'drop'

    - name: Note which checks pass
      ansible.builtin.include_role:
        name: safeguards
        tasks_from: begin
      vars:
        safeguards_step: service
      when: step == 'drop' and not ansible_check_mode

    - name: Distribute the new CA certificate
      ansible.builtin.include_role:
        name: pki
        tasks_from: trust
      when: step == 'drop' and not ansible_check_mode

    - name: Reload the services
      ansible.builtin.include_role:
        name: pki
        tasks_from: reload
      when: step == 'drop' and not ansible_check_mode

    - name: Update the audit log archive's CA certificates
      ansible.builtin.include_role:
        name: backup
        tasks_from: log_repository
      when: step == 'drop' and not ansible_check_mode and logs_archive_wanted | bool

    - name: Check the zone before the next one changes
      ansible.builtin.include_role:
        name: safeguards
        tasks_from: end
      vars:
        safeguards_step: service
      when: step == 'drop' and not ansible_check_mode

- name: "8 Close: release the lock"
  hosts: zones:operations
  become: true
  tasks:
    - name: Remove the old CA and its key
      ansible.builtin.include_role:
        name: pki
        tasks_from: ca_over
      when: step == 'drop' and not ansible_check_mode

    - name: Back up the changed inventory
      ansible.builtin.include_role:
        name: backup
        tasks_from: inventory
      when: backup_wanted | bool and inventory_hostname == groups.operations | first

    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
