# Runs the pre-deployment checklist against the live system. Read-only; exits with 2 if an item fails.
#   holdfast-deploy verify -i INVENTORY
- name: Check each host locally and over the network
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: always
  tasks:
    # Right after a deployment, Prometheus has not yet scraped every target or evaluated its rules.
    - name: Wait until Prometheus has run for three scrape intervals
      ansible.builtin.shell: |
        started=$(systemctl show --value --timestamp=unix --property=ActiveEnterTimestamp prometheus)
        started=${started#@}
        left=$((${started:-0} + 45 - $(date +%s)))
        [ "$left" -le 0 ] || [ "$left" -gt 45 ] || sleep "$left"
      changed_when: false
      check_mode: false
      when: inventory_hostname in monitors_there

    - name: Check monitoring
      ansible.builtin.include_role:
        name: monitoring
        tasks_from: verify
      when: inventory_hostname in monitors_there

    - name: Download other operators' drill records
      ansible.builtin.include_role:
        name: evidence
        tasks_from: share
        apply:
          check_mode: true
      when: inventory_hostname in monitors_there

    - name: Check the host
      ansible.builtin.import_role:
        name: verify
      vars:
        verify_recovery: >-
          {{ lookup('recovery_kit', 'checklist') if inventory_hostname == groups.operations | first else {} }}
        verify_more_items: "{{ monitoring_checklist['items'] | default([]) }}"

- name: Report the checklist's results
  hosts: localhost
  connection: local
  gather_facts: false
  tags: always
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Write the report
      ansible.builtin.import_role:
        name: verify
        tasks_from: report
      vars:
        verify_hosts: "{{ (groups.zones + groups.operations) | unique }}"
        verify_any: "{{ hostvars[groups.zones | first] }}"
        verify_node_zones: >-
          {{ verify_any.regions[verify_any.region_active_at_first].nodes | map(attribute='host')
          | map('extract', hostvars, 'zone') }}
        verify_monitors: "{{ verify_any.monitoring_asked | map(attribute='name') | list }}"
        verify_accepted: "{{ verify_any.verify_accepted | default({}) }}"
        verify_strict: "{{ verify_any.verify_strict | default(true) }}"
        verify_has_standby: "{{ verify_any.regions | length > 1 }}"
        verify_monitor: "{{ hostvars[verify_monitors | first] }}"
        verify_unconfigured: >-
          {{ verify_monitor.monitoring_receivers | default([])
             | unconfigured_items(verify_monitor.monitoring_heartbeat_url | default('')) }}
        verify_pending: "{{ verify_unconfigured if verify_monitors else [] }}"
        verify_report_file: "{{ verify_any.verify_report_file }}"
        verify_runbooks_directory: "{{ (playbook_dir ~ '/../runbooks') | realpath }}"
