# Rotate the Redis passwords, SECRET_KEY, client tokens and registry password without rejecting a request.
#
# When to use: regularly, when someone who knew them leaves, or when one may have leaked.
# When not to use: any host is down, because it would keep the old values.
# Impact: none. To revoke a leaked secret at once, run both stages back to back; clients are then rejected until they
#   have their new token.
# Duration: up to a minute per host and stage; stage=use runs two stages.
# Rollback: rotate_secrets.yml (rotate again)
# Command: holdfast-deploy run rotate_secrets -i INVENTORY -e stage=use -e 'reason="Anna leaves the team"'
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  vars:
    runbook_properties:
      applies_inventory: true
    runbook_arguments:
      stage:
        type: keyword
        choices: [accept, use, drop]
        required: true
        help: >-
          start with use, which accepts old and new values and uses the new ones (accept stops before using them);
          drop rejects the old values, so first wait until every client has its new token, and an hour for sessions
          signed with the old key to expire
      only:
        type: list
        choices: [redis, secret_key, tokens, registry]
        help: rotate only these
      confirm:
        metavar: <stage>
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
    - name: Check that this is the next stage
      ansible.builtin.import_role:
        name: rotation
        tasks_from: preflight

    - name: Check the client credentials
      ansible.builtin.import_role:
        name: drill
        tasks_from: credentials
      # Do not require a token if this run replaces the tokens: that is how operators recover from a lost one.
      vars:
        drill_credentials: >-
          {{ ['ca'] if 'tokens' in rotation_selected_kinds and 'use' in rotation_planned_steps else ['token', 'ca'] }}

    - name: Check that the region can serve while the witness restarts with new passwords
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: remaining
      vars:
        upkeep_outages: [["{{ witness_host }}/witness"]]
      when: witness_wanted | bool and 'redis' in rotation_selected_kinds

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
        evidence_name: "{{ stage }}"
        evidence_plan: >-
          {{ ['Rotate ' ~ rotation_selected_kinds | join(', ') ~ ': ' ~ rotation_planned_steps | join(', then ')]
          + upkeep_missing | default([]) }}

- name: "4 Prepare: accept the new secrets"
  hosts: zones:operations
  become: true
  serial: 1
  any_errors_fatal: true
  vars:
    rotation_step: accept
  tasks: &rotate
    - name: Advance the rotation to this stage
      ansible.builtin.include_role:
        name: rotation
        tasks_from: advance
      when: rotation_step in rotation_steps_to_run

    - name: Record the checkout with its new vault
      ansible.builtin.include_role:
        name: evidence
        tasks_from: deployed
      when: rotation_step in rotation_steps_to_run

    - name: Apply the values to the roles
      ansible.builtin.set_fact:
        "{{ item.key }}": "{{ item.value }}"
      loop: "{{ rotation_store_result.given | dict2items }}"
      no_log: true

    - name: Note which checks pass
      ansible.builtin.include_role:
        name: safeguards
        tasks_from: begin
      vars:
        safeguards_step: service
      when: rotation_step in rotation_steps_to_run and not ansible_check_mode

    - name: Deploy them to the host
      ansible.builtin.include_role:
        name: rotation
        tasks_from: roll_out
      when: rotation_step in rotation_steps_to_run

    - name: Check the zone before the next one changes
      ansible.builtin.include_role:
        name: safeguards
        tasks_from: end
      vars:
        safeguards_step: service
      when: rotation_step in rotation_steps_to_run and not ansible_check_mode

- name: "5 Switch: use the new secrets"
  hosts: zones:operations
  become: true
  serial: 1
  any_errors_fatal: true
  vars:
    rotation_step: use
  tasks: *rotate

- name: "6 Verify: test as a client"
  hosts: zones:operations
  become: true
  tasks:
    - name: Test reads and writes through DNS
      ansible.builtin.include_role:
        name: drill
        tasks_from: client

    - name: Record that every host has reached the stage
      ansible.builtin.include_role:
        name: rotation
        tasks_from: reached
      when: rotation_steps_to_run | length > 0 and 'drop' not in rotation_steps_to_run

- name: "7 Release: drop the old secrets"
  hosts: zones:operations
  become: true
  serial: 1
  any_errors_fatal: true
  vars:
    rotation_step: drop
  tasks: *rotate

- name: "7 Release: check that old secrets are rejected"
  hosts: zones:operations
  become: true
  any_errors_fatal: true
  tasks:
    - name: Check that old values are rejected and new ones accepted
      ansible.builtin.include_role:
        name: rotation
        tasks_from: refused
      when: "'drop' in rotation_steps_to_run"

    - name: Delete the old values
      ansible.builtin.include_role:
        name: rotation
        tasks_from: over
      when: "'drop' in rotation_steps_to_run"

- name: "8 Close: release the lock"
  hosts: zones:operations
  become: true
  tasks:
    - name: Show the next step
      ansible.builtin.debug:
        msg: >-
          {{ {'accept': 'Old and new values are accepted. Next: -e stage=use.',
          'use': 'The new values are in use. Commit and push the vault. Distribute the tokens in '
          ~ rotation_handout_directory ~ '; once every client has its own and an hour has passed, run -e stage=drop.',
          'drop': 'The old values are rejected. Commit the vault and delete the tokens from this machine.'}[stage] }}
      run_once: true

    - name: Back up the changed inventory
      ansible.builtin.include_role:
        name: backup
        tasks_from: inventory
      when: backup_wanted | bool and inventory_hostname == groups.operations | first

    - name: Close the run
      ansible.builtin.import_role:
        name: evidence
        tasks_from: close
