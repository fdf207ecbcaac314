# Deploys the exporters and monitors, if the inventory has a group monitors (or exporters_monitors, for your own
# Prometheus). Runs last in site.yml.
#   holdfast-deploy monitoring -i INVENTORY
- name: Lock the deployment
  ansible.builtin.import_playbook: _lock.yml
  when: exporters_monitors | length > 0

- name: Deploy exporters and monitors
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: [exporters, monitoring]
  tasks:
    # Run this before the role's argument validation, which gives no useful error for a Go template in a receiver.
    - name: Check the monitors' settings
      ansible.builtin.include_role:
        name: monitoring
        tasks_from: preflight
        apply:
          tags: [monitoring]
      when: inventory_hostname in monitors_there and not preflight_passed | default(false) | bool

    - name: Check and record the checkout
      ansible.builtin.include_role:
        name: evidence
        tasks_from: deployed
      when: exporters_monitors | length > 0 and not preflight_passed | default(false) | bool

    - name: Deploy the exporters
      ansible.builtin.include_role:
        name: exporters
        apply:
          tags: [exporters]
      when: exporters_monitors | length > 0

    - name: Deploy Prometheus and Alertmanager
      ansible.builtin.include_role:
        name: monitoring
        apply:
          tags: [monitoring]
      vars:
        preflight_passed: true  # noqa: var-naming[no-role-prefix] - shared by all roles
      when: inventory_hostname in monitors_there

    - name: Download the records of automatic failovers and scheduled restore tests
      ansible.builtin.include_role:
        name: evidence
        tasks_from: collect
      when: witness_wanted | bool or (exporters_monitors | length > 0 and inventory_hostname in groups.operations)

    - name: Exchange run records with the monitors
      ansible.builtin.include_role:
        name: evidence
        tasks_from: share
      when: inventory_hostname in monitors_there

- name: Monitor pending updates and changes made by hand
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: [exporters, upkeep]
  tasks:
    - name: Schedule the update check
      ansible.builtin.include_role:
        name: upkeep
        tasks_from: monitor
        apply:
          tags: [exporters, upkeep]
      when: exporters_monitors | length > 0

    # `holdfast health` needs it without monitors too. This playbook then takes no lock and does not check the checkout,
    # so it installs the inspection only as part of site.yml or a runbook, which have done both.
    - name: Install the inspection
      ansible.builtin.import_role:
        name: inspection
        tasks_from: install
        rolespec_validate: false
      when: exporters_monitors | length > 0 or preflight_passed | default(false) | bool

- name: Export files for an external Prometheus and Grafana
  hosts: zones:operations
  connection: local
  gather_facts: false
  tags: monitoring
  vars:
    # Set as variables, because inventory variables would override play keywords.
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Write the files on the control machine
      ansible.builtin.include_role:
        name: monitoring
        tasks_from: files
        apply:
          run_once: true
      when: monitoring_files_directory | length > 0
