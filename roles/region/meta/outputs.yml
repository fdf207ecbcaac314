region_status:
  from: observe
  type: holdfast.region.status_json.RegionStatus
  description: The output of `holdfast region status`.
region_is_active:
  from: active
  description: Whether this host's region has a quorum of voting primaries.
region_down_hosts:
  from: skip_down
  description: The probed hosts that do not accept SSH.
region_promotion_plan:
  from: plan
  type: holdfast.region.plan.PromotionPlan
  description: "The `epoch`, possible data `loss` and replication lag (`behind`) of a promotion."
region_opening_plan:
  from: opening
  type: holdfast.region.opening.Opening
  description: The `epoch` and summary (`lines`) for activating this region when none is serving.
region_unused_epoch:
  from: closed
  description: An epoch above all that this region has seen; 0 if unknown.
region_auto_failover:
  from: auto
  type: holdfast.region.auto.AutoStatus
  description: "The `state` of automatic failover, its `reason`, and whether the witness is `claimable`."
region_switchover_supported:
  from: switchover_supported
  description: Whether every host's release has the switchover worker.
region_differences:
  from: differences
  description: The output of `holdfast compare`.
