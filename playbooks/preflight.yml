# Nothing is touched here. A wrong variable on any host stops the run for all; a host that is down is named and left out.
- name: It is shown what the inventory comes to
  hosts: zones:operations:all[0]  # all[0] reports an inventory that has neither group
  gather_facts: false
  tags: always
  vars_files: [vars/shape.yml]
  tasks:
    - name: Show who runs what, and what that does not survive
      ansible.builtin.debug:
        msg: "{{ shape_lines }}"
      run_once: true

- name: Check the inventory itself
  hosts: zones:operations
  gather_facts: false
  any_errors_fatal: true
  tags: always
  vars_files: [vars/shape.yml]
  tasks:
    - name: Assert that the vault has the keys of the backup server
      ansible.builtin.assert:
        that: backup_keys_missing | length == 0
        fail_msg: >-
          backup_access needs {{ backup_keys_missing | join(' and ') }}. holdfast-deploy site asks for them at a terminal.
          Or add them yourself: ansible-vault edit {{ inventory_dir }}/group_vars/all/vault.yml
        quiet: true

    - name: Assert that no remote server is named localhost
      ansible.builtin.assert:
        that: inventory_hostname not in ['localhost', '127.0.0.1', '::1'] or hostvars[inventory_hostname].ansible_connection | default('') == 'local'
        fail_msg: >-
          A server is named {{ inventory_hostname }}, so the steps for the control machine, which handle the CA's key and the vault, would run on it.
          Give it another name in the inventory.
        quiet: true

- name: Every host answers
  hosts: zones:operations
  gather_facts: false
  become: true
  tags: always
  tasks:
    - name: Read the host's facts
      ansible.builtin.setup:
        gather_subset: ["!all", "!min", "distribution", "pkg_mgr", "python", "service_mgr"]

- name: Every variable is right
  hosts: zones:operations
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: always
  vars_files: [vars/reached.yml]
  vars:
    # Of these, text that says neither yes nor no would count as no, and text in place of a list would be taken apart.
    switches:
      - app_audit_pseudonymise
      - audit_owns_kernel
      - backup_wanted
      - baseline_keeps_time
      - docker_engine_builds_images
      - drills_allowed
      - monitoring_wanted
      - pki_accepts_new_ca
      - verify_strict
    lists: [baseline_ntp_servers, dns_failover_asked_servers, dns_failover_left_out, edge_server_names, firewall_admin_networks, logs_service_events]
  tasks:
    - name: Check boolean variables
      ansible.builtin.assert:
        that: invalid | length == 0
        fail_msg: "Not a boolean: {{ invalid | map('join', '=') | join(', ') }}. Use true or false."
        quiet: true
      vars:
        invalid: >-
          {{ switches | zip(q('ansible.builtin.vars', *switches, default=true) | map('string') | map('lower'))
             | rejectattr('1', 'in', ['true', 'false', 'yes', 'no', 'on', 'off', '1', '0']) }}
    - name: Check list variables
      ansible.builtin.assert:
        that: invalid | length == 0
        fail_msg: >-
          Not a list: {{ invalid | join(', ') }}. In an INI file, write {{ invalid | first | default('') }}=["a", "b"].
          On the command line, write -e '{"{{ invalid | first | default('') }}": ["a", "b"]}'.
        quiet: true
      vars:
        invalid: "{{ lists | zip(q('ansible.builtin.vars', *lists, default=[])) | selectattr('1', 'string') | map('first') }}"
    # Binding would not tell: role baseline sets ip_nonlocal_bind.
    - name: Read the host's own addresses
      ansible.builtin.command: cat /proc/net/fib_trie
      register: routes
      changed_when: false
      check_mode: false
    - name: Assert that the host has the address on which its services listen
      ansible.builtin.assert:
        that: ansible_host in own_addresses
        fail_msg: >-
          {{ inventory_hostname }} does not have the address {{ ansible_host }}, only {{ own_addresses | join(', ') or 'loopback' }}.
          Its services would listen where no packet arrives. Use its own address as ansible_host, from a machine that reaches it:
          NAT is not supported.
        quiet: true
      vars:
        own_addresses: "{{ routes.stdout | regex_findall('-- (?!127[.])([0-9.]+)\n(?: +/.*\n)*? +/32 host LOCAL') | unique }}"
      when: binds_own_address and ansible_host is match('(?!127[.])[0-9.]+$')
    - name: Assert that each service gets its certificate
      ansible.builtin.assert:
        that: certificates_hidden | length == 0
        fail_msg: >-
          {{ inventory_hostname }} gets no certificate for {{ certificates_hidden | join(', ') }}. Where a host is in the groups zones and operations, and the
          inventory sets pki_certificates for each of them, one list hides the other. Remove pki_certificates, pki_roles, pki_endpoints and
          firewall_openings from both groups: playbooks/group_vars joins the parts.
        quiet: true
      vars:
        certificates_hidden: >-
          {{ ((['redis_node', 'app', 'edge'] if 'zones' in group_names else []) + (['registry'] if 'operations' in group_names else []))
             | difference(pki_certificates | map(attribute='name')) }}
    - name: Assert what baseline needs
      ansible.builtin.import_role: {name: baseline, tasks_from: preflight}
    - name: Assert what firewall needs
      ansible.builtin.import_role: {name: firewall, tasks_from: preflight}
    - name: Assert what docker_engine needs
      ansible.builtin.import_role: {name: docker_engine, tasks_from: preflight}
    - name: Assert what pki needs
      ansible.builtin.import_role: {name: pki, tasks_from: preflight}
    - name: Assert that no runbook is at work
      ansible.builtin.import_role: {name: evidence, tasks_from: idle}
    - name: Assert what logs needs
      ansible.builtin.import_role: {name: logs, tasks_from: preflight}
    - name: Assert what audit needs
      ansible.builtin.import_role: {name: audit, tasks_from: preflight}
    - name: Assert what exporters need
      ansible.builtin.include_role: {name: exporters, tasks_from: preflight}
      when: exporters_monitors | length > 0
    - name: Assert what monitoring needs
      ansible.builtin.include_role: {name: monitoring, tasks_from: preflight}
      when: inventory_hostname in monitors_there

- name: Every variable of the operations hosts is right
  hosts: operations
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Assert what registry needs
      ansible.builtin.import_role: {name: registry, tasks_from: preflight}
    - name: Assert what the repository server of backups needs
      ansible.builtin.include_role: {name: backup, tasks_from: server_preflight}
      when: backup_wanted | bool

- name: Every variable of the name servers is right
  hosts: name_servers
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Assert what dns_failover needs
      ansible.builtin.import_role: {name: dns_failover, tasks_from: preflight}

- name: Every variable of the zones is right
  hosts: zones
  gather_facts: false
  become: true
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Assert that the regions are those that the nodes know
      ansible.builtin.import_role: {name: region, tasks_from: recorded}
    - name: Assert what redis_node needs
      ansible.builtin.import_role: {name: redis_node, tasks_from: preflight}
    - name: Assert what app needs
      ansible.builtin.import_role: {name: app, tasks_from: preflight}
    - name: Assert what edge needs
      ansible.builtin.import_role: {name: edge, tasks_from: preflight}
    - name: Assert what backups need
      ansible.builtin.include_role: {name: backup, tasks_from: preflight}
      when: backup_wanted | bool

- name: The checks need not be made again in this run
  hosts: zones:operations
  gather_facts: false
  tags: always
  tasks:
    - name: Record that the checks have passed
      ansible.builtin.set_fact:
        preflight_passed: true
