argument_specs:
  main: &main
    short_description: Run the witness for automatic failover
    options:
      witness_image: {type: str, required: true, description: The Redis node image with its digest.}
      witness_bind_address: {type: str, required: true, description: Address to listen on.}
      witness_port: {type: int, default: 6379, description: Port to listen on.}
      witness_data_directory: {type: str, default: /srv/holdfast/witness, description: Holds the witness's record. Never restore it.}
      witness_service_passwords: {type: list, elements: str, required: true, description: "The nodes' service password, and the previous one or ''."}
      witness_operator_passwords: {type: list, elements: str, required: true, description: "The nodes' operator password, and the previous one or ''."}
  preflight:
    short_description: Check that the deployment can fail over automatically
    options:
      witness_region: {type: str, required: true, description: The region that this host is in; empty for none.}
      witness_regions: {type: list, elements: str, required: true, description: Names of the regions.}
      witness_clients_follow: {type: bool, required: true, description: Whether DNS or a load balancer moves clients without an operator.}
