restore_sources:
  from: find
  type: list[holdfast_ops.restore.download.RestoreSource]
  description: The backup that each node will be restored from.
