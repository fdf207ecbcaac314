"""Drill evidence: results and verdicts computed from the probe's log, HTML reports, an index and metrics."""
