# Leaf certificates, or the CA with them, are replaced by new ones, and no request fails meanwhile.
#
# When to use: renew=ca when a host was stolen or any key may have leaked, and well before the CA expires. renew=leaves for routine key rotation: it revokes
# nothing, so the old certificates stay valid until they expire. site.yml renews certificates that expire soon.
# When not to use: a host is down: all must answer. Not for a certificate that was given to the edge (roles/edge/README.md).
# Users see: nothing, if they trust the new CA before stage=use. Connections under way end on what they began with.
# Duration: about half a minute for each host and stage.
# Inverse: runbooks/rotate_certificates.yml
# Command: ansible-playbook runbooks/rotate_certificates.yml -i inventories/<env> -e renew=ca -e stage=accept -e 'reason="a host was stolen"'
#
# The CA takes three runs, renew=ca with stage=accept (both are trusted; hand pki_ca_file out to clients then), stage=use (the new one signs) and stage=drop
# (the new one alone). An interrupted run is started again with the same command. confirm=leaves|<stage> where nobody sits at a terminal.
- name: "1 Open: check arguments"
  hosts: all
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Assert that the run has what it needs, before any host is touched
      ansible.builtin.import_role: {name: evidence, tasks_from: arguments}
      run_once: true
      vars:
        evidence_arguments:
          - right: "{{ renew | default('') in ['leaves', 'ca'] }}"
            say: "renew is '{{ renew | default('') }}'. Say -e renew=leaves; or -e renew=ca with -e stage=accept, then use, then drop."
          - right: "{{ renew | default('') != 'ca' or stage | default('') in ['accept', 'use', 'drop'] }}"
            say: "stage is '{{ stage | default('') }}'. A new CA takes three runs: -e stage=accept, then use, then drop."

- name: "1 Open: take the lock"
  hosts: zones:operations
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Open the run and take the lock
      ansible.builtin.import_role: {name: evidence, tasks_from: open}

- name: "2 Preflight: check the stage"
  hosts: zones:operations
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Check the client's token and CA certificate
      ansible.builtin.import_role: {name: drill, tasks_from: credentials}

    - name: Assert that this stage of the CA comes next
      ansible.builtin.include_role: {name: pki, tasks_from: ca_stage_preflight}
      when: renew == 'ca'

    - name: Record what this run does, and from which other zone's host each host is looked at
      ansible.builtin.set_fact:
        step: "{{ stage if renew == 'ca' else 'leaves' }}"
        pki_seen_from: "{{ groups.zones | difference([inventory_hostname]) | first }}"

    - name: Look whether anybody still shows a certificate of the CA that goes
      ansible.builtin.include_role: {name: pki, tasks_from: served}
      when: step == 'drop'

- name: "3 Confirm: review the plan"
  hosts: zones:operations
  become: true
  tags: always
  tasks:
    - name: Show the plan and have the step typed
      ansible.builtin.import_role: {name: evidence, tasks_from: confirm}
      vars:
        evidence_name: "{{ step }}"
        evidence_plan:
          - "{{ {'leaves': 'new keys and certificates for every service, signed by the CA that is there',
            'accept': 'a new CA, trusted beside the old one by every service',
            'use': 'new keys and certificates for every service, signed by the new CA; clients that do not trust it yet will refuse them',
            'drop': 'the old CA is trusted no more, and its key removed'}[step] }}"

- name: "4 Prepare: trust the new CA"
  hosts: zones:operations
  become: true
  serial: 1
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Make a new CA, trusted beside the old one
      ansible.builtin.include_role: {name: pki, tasks_from: ca_stage}
      when: step == 'accept' and not ansible_check_mode and inventory_hostname == ansible_play_hosts_all | first

    - name: Give the services both CAs
      ansible.builtin.include_role: {name: pki, tasks_from: trust}
      when: step == 'accept' and not ansible_check_mode

    - name: Have the services use them
      ansible.builtin.include_role: {name: pki, tasks_from: reload}
      when: step == 'accept' and not ansible_check_mode

- name: "5 Switch: issue new certificates"
  hosts: zones:operations
  become: true
  serial: 1
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Sign with the new CA from now on
      ansible.builtin.include_role: {name: pki, tasks_from: ca_stage}
      when: step == 'use' and not ansible_check_mode and inventory_hostname == ansible_play_hosts_all | first

    - name: Give the services new keys and certificates
      ansible.builtin.include_role: {name: pki, tasks_from: renew}
      when: step in ['leaves', 'use'] and not ansible_check_mode

    - name: Have the services use them
      ansible.builtin.include_role: {name: pki, tasks_from: reload}
      when: step in ['leaves', 'use'] and not ansible_check_mode

- name: "6 Verify: check the served certificates"
  hosts: zones:operations
  become: true
  tags: always
  tasks:
    - name: Look from another host at what the services show
      ansible.builtin.include_role: {name: pki, tasks_from: served}
      when: step in ['leaves', 'use'] and not ansible_check_mode

    - name: Read and write as a client, through the public names
      ansible.builtin.include_role: {name: drill, tasks_from: client}

- name: "7 Release: drop the old CA"
  hosts: zones:operations
  become: true
  serial: 1
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Trust the new CA alone
      ansible.builtin.include_role: {name: pki, tasks_from: ca_stage}
      when: step == 'drop' and not ansible_check_mode and inventory_hostname == ansible_play_hosts_all | first

    - name: Give the services the new CA alone
      ansible.builtin.include_role: {name: pki, tasks_from: trust}
      when: step == 'drop' and not ansible_check_mode

    - name: Have the services use them
      ansible.builtin.include_role: {name: pki, tasks_from: reload}
      when: step == 'drop' and not ansible_check_mode

- name: "8 Close: release the lock"
  hosts: zones:operations
  become: true
  tags: always
  tasks:
    - name: Remove the old CA and its key
      ansible.builtin.include_role: {name: pki, tasks_from: ca_over}
      when: step == 'drop' and not ansible_check_mode

    - name: Close the run
      ansible.builtin.import_role: {name: evidence, tasks_from: close}
