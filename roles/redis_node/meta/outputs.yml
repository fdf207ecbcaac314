redis_node_roles:
  from: observe
  description: "Each node's role, primary or replica: live, else recorded, else the inventory's default."
redis_node_active_regions:
  from: observe
  type: list[holdfast_ops.redis_nodes.ActiveRegion]
  description: The active `region` and its `epoch` according to each node's guard.
redis_node_voting:
  from: observe
  description: The host's nodes that vote.
redis_node_new_nodes:
  from: observe
  description: The nodes that have never run on this host.
redis_node_unused:
  from: observe
  description: Whether none of the host's nodes has been in use yet.
