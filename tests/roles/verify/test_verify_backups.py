"""The checklist's look at the age of backups notices one that is late, one that never was, and a proof that is too old."""

import os
from pathlib import Path

import pytest
from role_modules import load_file

NOW = 1_800_000_000.0


@pytest.fixture(scope="module")
def look():
    return load_file("roles/verify/library/verify_backups.py")


def written(place: Path, **ages: float) -> Path:
    """Metrics as the jobs write them: `node`: a backup so many seconds old; `node_restore`: a proof of one."""
    for name, age in ages.items():
        node, _, proof = name.partition("_")
        labels = f'host="a",node="{node}"' if proof else f'node="{node}"'
        metric = "holdfast_backup_verified_restore_last_success" if proof else "holdfast_backup_last_success"
        text = f"# TYPE {metric}_timestamp_seconds gauge\n{metric}_timestamp_seconds{{{labels}}} {NOW - age:.0f}\n"
        (place / f"holdfast_backup_{name}.prom").write_text(text)
    return place


@pytest.mark.parametrize(
    ("ages", "passed", "said"),
    [
        ({"n1": 60, "n2": 600}, True, "n1 1 min ago, n2 10 min ago"),
        ({"n1": 60, "n2": 901}, False, "n2 15 min ago"),
        ({"n1": 60}, False, "n2 never"),
        ({}, False, "n1 never, n2 never"),
    ],
)
def test_age_of_backups(look, tmp_path, ages, passed, said):
    item = look.backups(look.samples(written(tmp_path, **ages)), ["n1", "n2"], NOW)
    assert (item["passed"], item["evidence"]) == (passed, said)


@pytest.mark.parametrize(
    ("ages", "passed", "said"),
    [
        ({"n1_restore": 7 * 86400, "n2_restore": 3600}, True, "7.0 days ago"),
        ({"n1_restore": 9 * 86400, "n2_restore": 3600}, False, 'host="a",node="n1": 9.0 days ago'),
        ({"n1": 60}, False, "no restore"),
    ],
)
def test_age_of_proofs(look, tmp_path, ages, passed, said):
    item = look.restores(look.samples(written(tmp_path, **ages)), NOW)
    assert item["passed"] == passed and said in item["evidence"]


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
def test_only_a_first_run_that_is_not_due_yet_is_pending(look, tmp_path, monkeypatch, enabled_ago, failed, backup_pending, restore_pending):
    monkeypatch.setattr(look, "TIMERS", tmp_path)
    for timer in ("holdfast-backup@n1.timer", "holdfast-restore-drill.timer") if enabled_ago else ():
        (tmp_path / timer).symlink_to("unit")
        os.utime(tmp_path / timer, (NOW - enabled_ago,) * 2, follow_symlinks=False)
    if failed:
        runs = 'holdfast_backup_last_run_success{node="n1"} 0\nholdfast_backup_verified_restore_last_run_success{host="a",node="n1"} 0\n'
        (tmp_path / "holdfast_backup_n1.prom").write_text(runs)
    items = look.backups(look.samples(tmp_path), ["n1"], NOW), look.restores(look.samples(tmp_path), NOW)
    assert [(item["passed"], item["pending"]) for item in items] == [(False, backup_pending), (False, restore_pending)]
