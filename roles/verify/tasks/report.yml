- name: Check the runbooks' syntax
  ansible.builtin.command:
    argv: >-
      {{ [ansible_playbook_python, '-m', 'ansible', 'playbook', '--syntax-check', '--inventory', 'localhost,']
         + query('ansible.builtin.fileglob', verify_runbooks_directory ~ '/*.yml') | sort }}
    chdir: "{{ verify_runbooks_directory }}/.."  # ansible.cfg there sets roles_path
  register: __verify_runbooks
  changed_when: false
  failed_when: false  # a syntax error fails its item, with the reason as evidence
  check_mode: false

- name: Record the verdicts
  ansible.builtin.set_fact:
    __verify_verdicts: >-
      {{ __verify_reports | verdicts(verify_accepted, __verify_inventory, strict=verify_strict | bool,
      pending=verify_pending) }}
  vars:
    __verify_reports: "{{ verify_hosts | map('extract', hostvars) | map('host_look') | list }}"
    __verify_inventory:
      host: inventory
      items: "{{ __verify_inventory_items + (__verify_unwatched if verify_monitors | length == 0 else []) }}"
    __verify_inventory_items:
      - "{{ __verify_zones }}"
      - "{{ verify_report_file | dirname | drill_item(now().timestamp(), verify_has_standby | bool) }}"
      - "{{ verify_runbooks_directory | runbooks_item(__verify_runbooks) }}"
    __verify_zones:
      section: High availability
      item: Nodes are in three zones or more
      passed: >-
        {{ verify_node_zones | unique | length >= 3
        and verify_node_zones | unique | length == verify_node_zones | length }}
      evidence: "{{ verify_node_zones | length }} nodes in the zones {{ verify_node_zones | join(', ') }}"

- name: Create the report directory
  ansible.builtin.file:
    path: "{{ verify_report_file | dirname }}"
    state: directory
    mode: "0755"

- name: Write the JSON report
  ansible.builtin.copy:
    content: |
      {{ {'time': now(utc=true).strftime('%Y-%m-%dT%H:%M:%SZ'), 'hosts': verify_hosts, 'items': __verify_verdicts}
         | to_nice_json }}
    dest: "{{ verify_report_file }}"
    mode: "0644"
  changed_when: false

- name: Show the results
  ansible.builtin.debug:
    msg: "{{ __verify_verdicts | verdict_table }}"

- name: Assert that every item passed
  ansible.builtin.assert:
    that: __verify_verdicts | selectattr('verdict', 'eq', 'FAIL') | length == 0
    fail_msg: >-
      {{ __verify_verdicts | selectattr('verdict', 'eq', 'FAIL') | length }} of {{ __verify_verdicts | length }} items
      failed: {{ __verify_verdicts | selectattr('verdict', 'eq', 'FAIL') | map(attribute='title') | join('; ') }}.
      See the table above, or {{ verify_report_file }} for the full evidence.
    quiet: true
