# Makes every secret of an inventory that is not there yet, into its encrypted vault; never replaces one. Run it once for a new inventory:
#   export ANSIBLE_VAULT_PASSWORD_FILE="$(bin/vault-password)"
#   ansible-playbook playbooks/secrets.yml -i inventories/<yours>
# The clients' tokens are then in the directory named at the end, one file each: the vault holds only their hashes. That of the runbooks stays there.
- name: The inventory's vault holds every secret
  hosts: operations
  connection: local
  gather_facts: false
  tags: always
  vars:
    # As variables, because those of the inventory win over keywords.
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    vault_file: "{{ inventory_dir }}/group_vars/all/vault.yml"
    password_file: "{{ lookup('ansible.builtin.config', 'DEFAULT_VAULT_PASSWORD_FILE') | default('', true) }}"
    tokens_dir: "{{ kept_directory }}/tokens"
    owner_file: "{{ kept_directory }}/inventory"
    # What holdfast-deploy site has asked for, as JSON: keys of a backup server elsewhere.
    given: "{{ lookup('ansible.builtin.env', 'HOLDFAST_GIVEN_SECRETS') | default('{}', true) | from_json }}"
    names:
      - vault_app_secret_key
      - vault_redis_node_service_password
      - vault_redis_node_operator_password
      - vault_redis_node_replica_password
      - vault_registry_password
      - vault_pki_ca_passphrase
      - vault_redis_node_backup_password
      - vault_redis_node_metrics_password
      - vault_monitoring_password
      - vault_backup_repository_password
      - vault_backup_server_secret
    # Empty but while runbooks/rotate_secrets.yml is at work.
    names_previous:
      - vault_app_secret_key_previous
      - vault_redis_node_service_password_previous
      - vault_redis_node_operator_password_previous
      - vault_redis_node_replica_password_previous
    # What is there already, whoever wrote it, stays as it is: text in the clear, comments included.
    held_text: "{{ lookup('vault_text', vault_file, secrets=names + names_previous) }}"
    held: "{{ held_text | from_yaml or {} }}"
  tasks:
    - name: Assert that the vault has a password
      ansible.builtin.assert:
        that: password_file is file
        fail_msg: >-
          There is no vault password. This makes one, or finds the one that was made, and then every playbook opens the vault:
          export ANSIBLE_VAULT_PASSWORD_FILE="$({{ (playbook_dir | dirname ~ '/bin/vault-password') | quote }})"
        quiet: true
      run_once: true

    - name: Assert that what is in the vault can be taken over
      ansible.builtin.assert:
        that: fault == ''
        fail_msg: "{{ vault_file }} {{ fault }}. Then run this again."
        quiet: true
      vars:
        fault: "{{ lookup('vault_text', vault_file, secrets=names + names_previous, want='faults') }}"
      run_once: true

    - name: Assert that nothing in the vault is weak
      ansible.builtin.assert:
        that: held[item] is undefined or (held[item] | length >= 16 and held[item] is not search('(?i)change.?me|placeholder|secret$|password$|example'))
        fail_msg: "{{ item }} in {{ vault_file }} is short or a placeholder. Remove it with ansible-vault edit, then run this again."
        quiet: true
      loop: "{{ names }}"
      run_once: true

    # Tokens that are there would be taken over: staging's admin token would be production's.
    - name: Assert that the state directory is not another inventory's
      ansible.builtin.assert:
        that: not in_use or owner == inventory_dir | realpath
        fail_msg: >-
          {{ kept_directory }} holds the tokens or the CA of {{ owner or 'another inventory' }}. Give this inventory a directory of its own: set
          production_state_dir in its variables. If they do belong to this inventory: echo {{ inventory_dir | realpath | quote }} > {{ owner_file | quote }}
        quiet: true
      vars:
        in_use: >-
          {{ (tokens_dir is directory and q('ansible.builtin.fileglob', tokens_dir ~ '/*') | length > 0)
             or (pki_ca_key_file is file and held.vault_pki_ca_passphrase is undefined) }}
        owner: "{{ lookup('ansible.builtin.file', owner_file) if owner_file is file else '' }}"
      run_once: true
      when: held.vault_app_api_tokens is undefined

    - name: Create the directory of the clients' tokens
      ansible.builtin.file:
        path: "{{ tokens_dir }}"
        state: directory
        mode: "0700"
      run_once: true

    - name: Record whose state directory it is
      ansible.builtin.copy:
        content: "{{ inventory_dir | realpath }}\n"
        dest: "{{ owner_file }}"
        mode: "0644"
      run_once: true
      when: held.vault_app_api_tokens is undefined

    - name: Write the clients' tokens
      ansible.builtin.copy:
        content: "{{ lookup('ansible.builtin.password', '/dev/null', length=43, chars=['ascii_letters', 'digits']) }}"
        dest: "{{ tokens_dir }}/{{ item }}"
        mode: "0600"
        force: false
      loop: [read, write, admin, runbooks]
      diff: false
      no_log: true
      run_once: true
      when: held.vault_app_api_tokens is undefined

    - name: Create the directory of the vault
      ansible.builtin.file:
        path: "{{ vault_file | dirname }}"
        state: directory
        mode: "0755"
      run_once: true
      when: vault_file | dirname is not directory

    - name: Write the vault, encrypted
      ansible.builtin.command:
        # In one step at the end: a run that is killed leaves the old one or the new one.
        argv: [sh, -euc, 'umask 077; "$0" "$1" encrypt --output "$2.new"; mv "$2.new" "$2"',
               "{{ ansible_playbook_python }}", "{{ ansible_playbook_python | dirname }}/ansible-vault", "{{ vault_file | realpath }}"]
        stdin: "{{ held_text }}{{ lookup('ansible.builtin.template', 'vault.yml.j2') }}"
      environment:
        ANSIBLE_VAULT_PASSWORD_FILE: "{{ password_file }}"
      register: encrypted
      changed_when: encrypted.rc == 0
      failed_when: encrypted.rc is not defined  # the next task reports an error, which no_log would hide
      no_log: true
      run_once: true
      when: >-
        vault_file is not file or vault_file is not vaulted_file or held.vault_app_api_tokens is undefined
        or (names + names_previous + given | list) | difference(held.keys()) | length > 0

    - name: Report why the vault could not be written
      ansible.builtin.fail:
        msg: "{{ vault_file }} could not be written, and is as it was: {{ encrypted.stderr | default('', true) or encrypted.msg }}"
      run_once: true
      when: encrypted.rc | default(0) != 0

    - name: Write where the secrets are
      ansible.builtin.debug:
        msg: >-
          The vault is {{ vault_file }}. The clients' tokens are in {{ tokens_dir }}: hand them out, then remove them from this machine,
          but for that of the runbooks.
      run_once: true
