backup_drill_selection:
  from: drill_preflight
  type: "list[holdfast_ops.restore.drill.Backup]"
  description: The newest backup of each node that the drill covers.
backup_drill_results:
  from: drill
  description: The result of restoring each of those backups.
