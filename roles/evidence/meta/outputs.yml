evidence_current_run:
  from: arguments
  type: holdfast_ops.runbook.record.CurrentRun
  description: "The run's name, runbook and operator, and the names of its -e variables (`given`)."
evidence_locked_hosts:
  from: lock_deployment
  description: The hosts on which this run holds the deployment lock.
