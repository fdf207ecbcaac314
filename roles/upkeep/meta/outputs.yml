upkeep_host_state:
  from: look
  type: holdfast_ops.hosts.replacement.HostState
  description: "The region, nodes and node access that are deployed on this host."
upkeep_update_plan:
  from: chosen
  type: holdfast_ops.hosts.updates.UpdatePlan
  description: The `hosts` to update and a summary (`lines`).
upkeep_replace_plan:
  from: replacement
  type: holdfast_ops.hosts.replacement.ReplacementPlan
  description: The replaced host's `nodes` and previous address (`before`).
upkeep_replace_steps:
  from: replacement
  description: "The replacement's steps, for the confirmation prompt."
upkeep_old_host_running:
  from: before
  description: Whether a node still responds at the previous address.
upkeep_missing:
  from: remaining
  description: "What has no substitute during the outages, as lines for the plan."
