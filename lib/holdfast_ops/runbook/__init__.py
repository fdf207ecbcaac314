"""What the callback holdfast_evidence does for runbooks: argument checks, the record, progress, rollback, drill reports."""
