"""The figures in a run's summary."""

import json
import re

import pytest
from holdfast_ops.drill.replay import drill_replay_summary
from holdfast_ops.region.unreplicated import region_unreplicated
from holdfast_ops.runbook import summary

from tests.support.service import drill_files

DRILL_KEYS = [{"class": "safe", "drill": True}] * 25 + [{"class": "conflict", "drill": True}] * 152


@pytest.mark.parametrize(
    ("newer_fields", "rpo", "lost"),
    [({"loss_window_seconds": 21.5, "lost_acked_total": 380}, "21.5", "380"), ({}, "0.2", "294")],
)
def test_the_summary_includes_writes_lost_after_the_fault(tmp_path, newer_fields, rpo, lost):
    record = {"verdict": "passed", "facts": {}, "targets": {}, "rto_seconds": 30, "rpo_seconds": 0.2}
    rows = dict(summary.rows(record | {"lost_acked_writes": 3, "lost_acked_after_fault": 291} | newer_fields, tmp_path))
    assert rows["Lost writes"] == lost
    assert rpo in rows["RPO"].split()


def numbers(text):
    return [int(number) for number in re.findall(r"\d+", text)]


@pytest.mark.parametrize(
    ("applications", "shown"), [([], []), ([{"class": "safe"}] * 2 + [{"class": "conflict"}], [0, 3, 3, 1])]
)
def test_a_drills_keys_count_as_lost_only_if_its_client_lost_them(tmp_path, applications, shown):
    counts = region_unreplicated("\n".join(map(json.dumps, DRILL_KEYS + applications)))
    record = drill_files.record(facts={"unreplicated_writes": counts}, lost_acked_writes=7)
    rows = dict(summary.rows(record, tmp_path))
    assert numbers(rows["Recovered"]) == shown
    assert rows["Lost writes"] == "7"


def test_a_replay_reports_no_conflict_on_a_drills_keys():
    nothing = {"replayed": 0, "already": 0, "changed": 0, "changed_keys": [], "left": {"conflict": 0}}
    result = nothing | {"replayed": 24, "changed": 1, "changed_keys": ["__drill:k"], "left": {"conflict": 152}}
    assert numbers(drill_replay_summary(json.dumps(result | {"applications": nothing}))) == [24]
