# Generates an inventory's missing secrets and stores them in its encrypted vault. Never replaces a secret.
# `holdfast-deploy site` runs this when needed. To run it by itself:
#   export ANSIBLE_VAULT_PASSWORD_FILE="$(bin/vault-password)"
#   holdfast-deploy secrets -i INVENTORY
# Client tokens are written to the directory shown at the end, one per file. The vault stores their hashes, and the runbooks' own token.
- name: Generate missing secrets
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
    # Secrets from holdfast-deploy, as JSON: the keys of an external backup server, or the runbooks' token that move-state found.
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
    - name: Check the vault password file
      ansible.builtin.assert:
        that: password_file is file
        fail_msg: >-
          No vault password file is set. This command creates one, or finds the existing one, for all playbooks:
          export ANSIBLE_VAULT_PASSWORD_FILE="$({{ (playbook_dir | dirname ~ '/bin/vault-password') | quote }})"
        quiet: true
      run_once: true

    - name: Check the format of the existing vault
      ansible.builtin.assert:
        that: fault == ''
        fail_msg: "{{ vault_file }} {{ fault }}. Then rerun the command."
        quiet: true
      vars:
        fault: "{{ lookup('vault_text', vault_file, secrets=names + names_previous, want='faults') }}"
      run_once: true

    - name: Check the vault for weak secrets
      ansible.builtin.assert:
        that: held[item] is undefined or (held[item] | length >= 16 and held[item] is not search('(?i)change.?me|placeholder|secret$|password$|example'))
        fail_msg: "{{ item }} in {{ vault_file }} is shorter than 16 characters or a placeholder. Remove it with ansible-vault edit, then rerun the command."
        quiet: true
      loop: "{{ names }}"
      run_once: true

    # Existing tokens would be reused, so staging's admin token would also work in production.
    - name: Check that no other inventory uses the state directory
      ansible.builtin.assert:
        that: not in_use or owner == inventory_dir | realpath
        fail_msg: >-
          {{ kept_directory }} contains the tokens or the CA of {{ owner or 'another inventory' }}. Set production_state_dir in this inventory to
          a separate directory. If they do belong to this inventory, run: echo {{ inventory_dir | realpath | quote }} > {{ owner_file | quote }}
        quiet: true
      vars:
        in_use: >-
          {{ (tokens_dir is directory and q('ansible.builtin.fileglob', tokens_dir ~ '/*') | length > 0)
             or (pki_ca_key_file is file and held.vault_pki_ca_passphrase is undefined) }}
        owner: "{{ lookup('ansible.builtin.file', owner_file) if owner_file is file else '' }}"
      run_once: true
      when: held.vault_app_api_tokens is undefined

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

    - name: Create the vault directory
      ansible.builtin.file:
        path: "{{ vault_file | dirname }}"
        state: directory
        mode: "0755"
      run_once: true
      when: vault_file | dirname is not directory

    - name: Write the encrypted vault
      ansible.builtin.command:
        # Replaced atomically: an interrupted run leaves either the old vault or the new one.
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
        msg: "{{ vault_file }} could not be written and is unchanged: {{ encrypted.stderr | default('', true) or encrypted.msg }}"
      run_once: true
      when: encrypted.rc | default(0) != 0

    - name: Show where the secrets are
      ansible.builtin.debug:
        msg: >-
          The vault is {{ vault_file }}. The client tokens are in {{ tokens_dir }}. Distribute them, then delete them from this machine.
          {{ '' if token_in_vault else 'Keep the file named runbooks.' }}
      vars:
        token_in_vault: "{{ held.vault_drill_token is defined or vault_app_api_tokens is undefined }}"
      run_once: true
