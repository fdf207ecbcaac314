restore_region_side:
  from: side
  description: "`restored` in the region that is active or has an unfinished restore, else `standing_by`."
restore_region_active_epoch:
  from: side
  description: The epoch at which this region's nodes vote.
restore_region_included_nodes:
  from: side
  description: The host's nodes that are not in restore_region_without.
restore_region_planned:
  from: plan
  type: holdfast_ops.restore.region.RestorePlan
  description: The value for restore_region_plan.
restore_region_pending_nodes:
  from: plan
  description: The host's nodes whose data has yet to be swapped.
restore_region_half_swapped_nodes:
  from: plan
  description: The host's nodes whose swap was interrupted.
restore_region_needs_fence:
  from: plan
  description: Whether this run has to fence the region.
restore_region_preview_lines:
  from: preview
  description: A summary of what the restore changes.
restore_region_example_lines:
  from: preview
  description: Examples of keys that it changes.
