# What `holdfast-deploy move-state` reads from an inventory. cli/holdfast_cli/deploy/move_state.py parses it.
state_found:
  inventory: "{{ inventory_dir }}"
  state_directory: "{{ kept_directory }}"
  ca_file: "{{ pki_ca_file | expanduser }}"
  ca_key_file: "{{ pki_ca_key_file | expanduser }}"
  token_file: "{{ drill_authorization_file | expanduser }}"
  ca_passphrase: "{{ pki_ca_passphrase | default('') }}"
  token_hashes: "{{ vault_app_api_tokens | default([]) | map(attribute='sha256') | list }}"
  token_in_vault: "{{ vault_drill_token is defined }}"
