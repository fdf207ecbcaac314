recovery_host_state:
  from: main
  type: holdfast_ops.restore.recovery.RecoveryHost
  description: This host's entry for recovery_hosts.
recovery_planned:
  from: plan
  type: holdfast_ops.restore.recovery.RecoveryPlan
  description: The value for recovery_plan. Set on the operations host.
