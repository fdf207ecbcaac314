# What `holdfast-deploy token` reads from an inventory. cli/holdfast_cli/deploy/tokens.py parses it.
tokens_found:
  entries: "{{ hostvars[groups.zones | first].app_api_tokens | default([]) }}"
  store: "{{ rotation_store | expanduser }}"
  name: "{{ rotation_names.app_api_tokens }}"
  runbooks_token: "{{ lookup('ansible.builtin.file', drill_authorization_file, errors='ignore') | default('', true) }}"
  inventory: "{{ inventory_dir }}"
  reinstated: "{{ [hostvars[groups.zones | first].reinstated_tokens | default([])] | flatten | map('string') | list }}"
