"""The figures in a run's summary."""

import pytest
from holdfast_ops.runbook import summary


@pytest.mark.parametrize(
    ("newer_fields", "rpo", "lost"),
    [({"loss_window_seconds": 21.5, "lost_acked_total": 380}, "21.5", "380"), ({}, "0.2", "294")],
)
def test_the_summary_includes_writes_lost_after_the_fault(tmp_path, newer_fields, rpo, lost):
    record = {"verdict": "passed", "facts": {}, "targets": {}, "rto_seconds": 30, "rpo_seconds": 0.2}
    rows = dict(summary.rows(record | {"lost_acked_writes": 3, "lost_acked_after_fault": 291} | newer_fields, tmp_path))
    assert rows["Lost writes"] == lost
    assert rpo in rows["RPO"].split()
