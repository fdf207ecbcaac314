drill_missing_credentials:
  from: credentials
  description: The token and CA files that the control machine lacks.
drill_client_timings:
  from: timed
  description: Request latencies as a client measures them.
drill_current_values:
  from: beside
  description: "Command result that compares restored values with current ones, as JSON lines."
drill_replay_result:
  from: replay
  description: Command result of replaying the exported writes.
drill_report_result:
  from: end
  description: "Command result of the drill's evaluation, as JSON."
drill_zone_target:
  from: zone_plan
  type: holdfast_ops.drill.zone.ZoneDrillPlan
  description: "The `host` and `region` of the zone to fail, and what keeps serving (`left`)."
drill_zone_steps:
  from: zone_plan
  description: "The zone drill's steps, for the confirmation prompt."
drill_isolation_seconds:
  from: zone_plan
  description: How long the zone stays isolated if the control machine dies.
