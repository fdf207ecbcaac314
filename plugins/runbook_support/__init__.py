"""What the callback holdfast_evidence does for runbooks: argument checks, rollback after a failed phase, drill reports."""
