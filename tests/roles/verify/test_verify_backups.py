"""The checklist detects late or missing backups, and outdated restore tests."""

import os
from pathlib import Path

import pytest

from tests.support.role_modules import load_file

NOW = 1_800_000_000.0


@pytest.fixture(scope="module")
def checks():
    return load_file("roles/verify/library/verify_backups.py")


def write_metrics(place: Path, **ages: float) -> Path:
    """Write the jobs' metrics.

    Ages are in seconds: `n1=` for a node's last backup, `n1_restore=` for its last verified restore.
    """
    for name, age in ages.items():
        node, _, proof = name.partition("_")
        labels = f'host="a",node="{node}"' if proof else f'node="{node}"'
        metric = "holdfast_backup_verified_restore_last_success" if proof else "holdfast_backup_last_success"
        text = f"# TYPE {metric}_timestamp_seconds gauge\n{metric}_timestamp_seconds{{{labels}}} {NOW - age:.0f}\n"
        (place / f"holdfast_backup_{name}.prom").write_text(text)
    return place


@pytest.mark.parametrize(
    ("ages", "passed", "expected"),
    [
        ({"n1": 60, "n2": 600}, True, "n1 1 min ago, n2 10 min ago"),
        ({"n1": 60, "n2": 901}, False, "n2 15 min ago"),
        ({"n1": 60}, False, "n2 never"),
        ({}, False, "n1 never, n2 never"),
    ],
)
def test_a_late_or_missing_backup_fails(checks, tmp_path, ages, passed, expected):
    item = checks.backups(checks.samples(write_metrics(tmp_path, **ages)), ["n1", "n2"], NOW)
    assert (item["passed"], item["evidence"]) == (passed, expected)


@pytest.mark.parametrize(
    ("ages", "passed", "expected"),
    [
        ({"n1_restore": 7 * 86400, "n2_restore": 3600}, True, "7.0 days ago"),
        ({"n1_restore": 9 * 86400, "n2_restore": 3600}, False, 'host="a",node="n1": 9.0 days ago'),
        ({"n1": 60}, False, "no restore"),
    ],
)
def test_an_old_or_missing_restore_test_fails(checks, tmp_path, ages, passed, expected):
    item = checks.restores(checks.samples(write_metrics(tmp_path, **ages)), NOW)
    assert item["passed"] == passed and expected in item["evidence"]


@pytest.mark.parametrize(
    ("enabled_ago", "failed", "backup_pending", "restore_pending"),
    [
        (60, False, True, True),
        (60, True, False, False),
        (3600, False, False, True),
        (9 * 86400, False, False, False),
        (None, False, False, False),
    ],
)
def test_a_backup_or_restore_check_is_pending_only_until_its_first_run_is_due(
    checks, tmp_path, monkeypatch, enabled_ago, failed, backup_pending, restore_pending
):
    monkeypatch.setattr(checks, "TIMERS", tmp_path)
    for timer in ("holdfast-backup@n1.timer", "holdfast-restore-drill.timer") if enabled_ago else ():
        (tmp_path / timer).symlink_to("unit")
        os.utime(tmp_path / timer, (NOW - enabled_ago,) * 2, follow_symlinks=False)
    if failed:
        runs = (
            'holdfast_backup_last_run_success{node="n1"} 0\n'
            'holdfast_backup_verified_restore_last_run_success{host="a",node="n1"} 0\n'
        )
        (tmp_path / "holdfast_backup_n1.prom").write_text(runs)
    items = checks.backups(checks.samples(tmp_path), ["n1"], NOW), checks.restores(checks.samples(tmp_path), NOW)
    assert [(item["passed"], item["pending"]) for item in items] == [(False, backup_pending), (False, restore_pending)]
