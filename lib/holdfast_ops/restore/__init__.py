"""Plans for restoring a node, a region or a whole deployment from backups."""
