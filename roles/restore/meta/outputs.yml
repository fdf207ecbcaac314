restore_sources: {from: find, description: The backup that each node will be restored from.}
