rotation_stage: "{{ stage | default('') }}"
rotation_kinds: "{{ (only | default('', true)).split(',') | map('trim') | select | list }}"
rotation_ansible_vault: ""
rotation_password_file: ""
rotation_roles: []
rotation_nodes: []
rotation_urls: []
rotation_registry_address: ""
rotation_step: ""
