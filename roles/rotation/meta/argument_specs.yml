argument_specs:
  main: &main
    short_description: Rotate secrets in stages and verify that the old values are rejected
    options:
      rotation_store:
        type: path
        required: true
        description: The encrypted vault file that holds the secrets, or a directory with a file for each.
      rotation_names:
        type: dict
        required: true
        description: Each variable's name in the store.
      rotation_handout_directory:
        type: path
        required: true
        description: Directory on the control machine into which the clients' new tokens are written, one file each.
      rotation_ca_file:
        type: path
        required: true
        description: The CA of the edges' and the registry's certificates, on the control machine.
      rotation_registry_username:
        type: str
        required: true
        description: The registry's user.
      rotation_stage:
        type: str
        default: "{{ stage | default('') }}"
        description: The requested stage (accept, use or drop).
      rotation_kinds:
        type: list
        elements: str
        default: "{{ (only | default('', true)).split(',') | map('trim') | select | list }}"
        description: Secrets that a new rotation covers, out of redis, secret_key, tokens and registry; empty for all.
      rotation_step:
        type: str
        default: ""
        description: The stage that advance writes into the store.
      rotation_ansible_vault:
        type: path
        default: ""
        description: Has no effect, because the vault is written without running ansible-vault.
      rotation_password_file:
        type: str
        default: ""
        description: Password file on the control machine, for a store that none of the run's vault passwords opens.
      rotation_roles:
        type: list
        elements: str
        default: []
        description: Roles that apply the secrets on this host, in order.
      rotation_nodes:
        type: list
        elements: str
        default: []
        description: The host's Redis nodes.
      rotation_urls:
        type: list
        elements: str
        default: []
        description: CP and AP URLs of the host's edge.
      rotation_registry_address:
        type: str
        default: ""
        description: The registry, as host:port, on the one host that has it; empty elsewhere.
  preflight: *main
  advance: *main
  roll_out: *main
  reached: *main
  refused: *main
  over: *main
