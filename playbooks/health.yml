# Reports problems on all hosts, the most severe first, each with the command to run next. Read-only; exits with 2 if
# there are any.
#   holdfast-deploy health -i INVENTORY
- name: Collect the hosts' health reports
  hosts: zones
  gather_facts: false
  become: true
  tags: always
  vars:
    region_probe_hosts: []
  tasks:
    - name: Record the monitors to query if no host reports
      ansible.builtin.set_fact:
        health_monitors: >-
          {{ monitoring_readers | combine({'ca_file': monitoring_ca_file}, public) if monitoring_readers else none }}
      vars:
        public: "{{ {'addresses': urls} if urls and monitoring_asked != exporters_monitors else {} }}"
        urls: >-
          {{ monitoring_asked | map(attribute='address') | map('regex_replace', '.+', 'https://\g<0>:9090') | list }}
      run_once: true
      no_log: true

    - name: Skip the hosts that are down
      ansible.builtin.import_role:
        name: region
        tasks_from: skip_down
      ignore_unreachable: true  # unreachable hosts are reported as findings, and must not change Ansible's exit code

    - name: Run holdfast health
      when: inventory_hostname not in region_down_hosts
      ansible.builtin.command: holdfast health --json
      register: health_seen
      changed_when: false
      failed_when: false  # the exit code is the severity; a host without a report becomes a finding
      ignore_unreachable: true
      check_mode: false

- name: Print the combined health report
  hosts: localhost
  connection: local
  gather_facts: false
  tags: always
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    health_any: "{{ hostvars[groups.zones | first] }}"
    health_page_file: "{{ health_any.evidence_directory }}/health.html"
    health_results: "{{ groups.zones | map('extract', hostvars) | map(attribute='health_seen', default={}) }}"
    health_regions: "{{ groups.zones | map('extract', hostvars, 'region') }}"
    health_addresses: >-
      {{ groups.zones | map('extract', hostvars, 'address')
      + groups.zones | map('extract', hostvars, 'public_address') }}
    health_input:
      hosts: "{{ dict(groups.zones | zip(health_results | map('stdout_json'))) }}"
      errors: "{{ dict(groups.zones | zip(health_results | map('error_text', 'SSH timed out'))) }}"
      regions: "{{ dict((groups.zones + health_addresses) | zip(health_regions * 3)) }}"
      monitors: "{{ health_any.health_monitors }}"
      ignored: "{{ health_ignored | default([]) }}"  # set by holdfast-deploy upkeep
  tasks:
    - name: Create the directory for the HTML report
      ansible.builtin.file:
        path: "{{ health_page_file | dirname }}"
        state: directory
        mode: "0755"

    - name: Merge the reports
      ansible.builtin.command:
        argv: ["{{ ansible_playbook_python }}", -m, holdfast, health, --of-hosts, --page, "{{ health_page_file }}"]
        stdin: "{{ health_input | to_json }}"
      environment:
        PYTHONPATH: "{{ playbook_dir }}/../app/src"
        HOLDFAST_DEPLOYMENT: "{{ {'command': health_any.playbook_command} | to_json }}"
      register: health_report
      changed_when: false
      failed_when: false  # the next task reports a failure, because no_log would hide its reason here
      check_mode: false
      no_log: true  # the input contains a password

    - name: Assert that the report was produced
      ansible.builtin.assert:
        that: health_report.rc | default(1) in [0, 3, 4]
        fail_msg: >-
          Cannot merge the hosts' reports on the control machine:
          {{ health_report | error_text('no output') }}
          Ask a host directly: ssh {{ groups.zones | first }} sudo holdfast health
        quiet: true

    - name: Print the report
      print_text:
        text: "{{ health_report.stdout }}\n\nHTML report: {{ health_page_file }}"

    - name: Assert that there are no problems
      ansible.builtin.assert:
        that: health_report.rc == 0
        fail_msg: >-
          {{ 'Critical problems' if health_report.rc == 4 else 'Warnings' }} found.
          See the report above for the commands to run.
        quiet: true
