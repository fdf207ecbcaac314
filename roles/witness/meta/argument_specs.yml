argument_specs:
  main: &main
    short_description: Run the witness for automatic failover
    options:
      witness_image:
        type: str
        required: true
        description: The Redis node image with its digest.
      witness_bind_address:
        type: str
        required: true
        description: Address to listen on.
      witness_port:
        type: int
        default: 6379
        description: Port to listen on.
      witness_data_directory:
        type: str
        default: /srv/holdfast/witness
        description: Holds the witness's record. Never restore it.
      witness_service_password:
        type: str
        required: true
        description: The password of the nodes' user service.
      witness_service_password_previous:
        type: str
        default: ""
        description: Also accepted during a rotation.
      witness_operator_password:
        type: str
        required: true
        description: The password of the nodes' user operator.
      witness_operator_password_previous:
        type: str
        default: ""
        description: Also accepted during a rotation.
  preflight:
    short_description: Check that the deployment can fail over automatically
    options:
      witness_region:
        type: str
        required: true
        description: The region that this host is in; empty for none.
      witness_regions:
        type: list
        elements: str
        required: true
        description: Names of the regions.
      witness_clients_follow:
        type: bool
        required: true
        description: Whether DNS or a load balancer moves clients without an operator.
      witness_left_out_of:
        type: list
        elements: str
        required: true
        description: Variables that the inventory overrides without the witness.
      witness_logins_match:
        type: bool
        required: true
        description: Whether the witness's passwords are those of the nodes.
