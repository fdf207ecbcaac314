# Generates an inventory's missing secrets and stores them in its encrypted vault. Never replaces a secret.
# `holdfast-deploy site` runs this when needed. To run it by itself:
#   export ANSIBLE_VAULT_PASSWORD_FILE="$(bin/vault-password)"
#   holdfast-deploy secrets -i INVENTORY
# Client tokens are written to the directory shown at the end, one per file. The vault stores their hashes, and the
# runbooks' own token.
- name: Generate missing secrets
  hosts: operations
  connection: local
  gather_facts: false
  tags: always
  vars:
    # Set as variables, because inventory variables would override play keywords.
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    vault_file: "{{ inventory_dir }}/group_vars/all/vault.yml"
    tokens_dir: "{{ kept_directory }}/tokens"
    owner_file: "{{ kept_directory }}/inventory"
    # Secrets from holdfast-deploy, as JSON: the keys of an external backup server, or the runbooks' token that
    # move-state found.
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
    # Empty except during runbooks/rotate_secrets.yml.
    names_previous:
      - vault_app_secret_key_previous
      - vault_redis_node_service_password_previous
      - vault_redis_node_operator_password_previous
      - vault_redis_node_replica_password_previous
    # The decrypted text of the existing vault. It is kept, including comments.
    held_text: "{{ lookup('vault_text', vault_file, secrets=names + names_previous) }}"
    held: "{{ held_text | from_yaml or {} }}"
  tasks:
    - name: Check the vault and its password
      ansible.builtin.assert:
        that: fault == ''
        fail_msg: "{{ fault }}"
        quiet: true
      vars:
        fault: "{{ lookup('vault_text', vault_file, secrets=names + names_previous, want='faults') }}"
      run_once: true

    - name: Check the vault for weak secrets
      ansible.builtin.assert:
        that: >-
          held[item] is undefined or (held[item] | length >= 16
          and held[item] is not search('(?i)change.?me|placeholder|secret$|password$|example'))
        fail_msg: >-
          {{ item }} in {{ vault_file }} is shorter than 16 characters or a placeholder.
          Remove it with ansible-vault edit, then rerun the command.
        quiet: true
      loop: "{{ names }}"
      run_once: true

    # Inventories that shared a state directory would reuse its tokens, so staging's admin token would also work in
    # production.
    - name: Check that no other inventory uses the state directory
      ansible.builtin.assert:
        that: not in_use or owner == inventory_dir | realpath
        fail_msg: >-
          {{ kept_directory }} contains the tokens or the CA of {{ owner or 'another inventory' }}.
          Set production_state_dir in this inventory to a separate directory. If they do belong to this inventory, run:
          echo {{ inventory_dir | realpath | quote }} > {{ owner_file | quote }}
        quiet: true
      vars:
        in_use: >-
          {{ (tokens_dir is directory and q('ansible.builtin.fileglob', tokens_dir ~ '/*') | length > 0)
             or (pki_ca_key_file is file and held.vault_pki_ca_passphrase is undefined) }}
        owner: "{{ lookup('ansible.builtin.file', owner_file) if owner_file is file else '' }}"
      run_once: true
      when: held.vault_app_api_tokens is undefined

    - name: Check that the inventory is not a copy of another deployment's
      ansible.builtin.assert:
        that: problems | length == 0
        fail_msg: "{{ problems | join }}"
        quiet: true
      vars:
        problems: "{{ q('copied_inventory', inventory_dir, kept_directory) }}"
      run_once: true

    - name: Create the token directory
      ansible.builtin.file:
        path: "{{ tokens_dir }}"
        state: directory
        mode: "0700"
      run_once: true

    - name: Record the owner of the state directory
      ansible.builtin.copy:
        content: "{{ inventory_dir | realpath }}\n"
        dest: "{{ owner_file }}"
        mode: "0644"
      run_once: true
      when: held.vault_app_api_tokens is undefined

    - name: Generate the client tokens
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

    - name: Write the encrypted vault
      vault_append:
        path: "{{ vault_file }}"
        secrets: "{{ names + names_previous }}"
        text: "{{ lookup('ansible.builtin.template', 'vault.yml.j2') }}"
      no_log: true
      run_once: true
      when: >-
        vault_file is not file or vault_file is not vaulted_file or held.vault_app_api_tokens is undefined
        or (names + names_previous + given | list) | difference(held.keys()) | length > 0

    - name: Show where the secrets are
      ansible.builtin.debug:
        msg: >-
          The vault is {{ vault_file }}. The client tokens are in {{ tokens_dir }}. Distribute them, then delete them
          from this machine. {{ '' if token_in_vault else 'Keep the file named runbooks.' }}
      vars:
        token_in_vault: "{{ held.vault_drill_token is defined or vault_app_api_tokens is undefined }}"
      run_once: true
