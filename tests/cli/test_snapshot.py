"""When a snapshot of the lab may be reused. Restoring real snapshots is covered by `bin/test proofs`."""

import os
import subprocess

import pytest
from holdfast_cli.lab import hosts, snapshot
from holdfast_ops import paths


@pytest.mark.parametrize(
    ("file", "outdates"),
    [
        ("roles/edge/templates/haproxy.cfg.j2", True),
        ("app/src/holdfast/nodes/lua/cp_store.lua", True),
        ("app/Dockerfile", True),
        ("playbooks/site.yml", True),
        ("roles/edge/README.md", False),
        ("plugins/__pycache__/compiled.pyc", False),
        ("molecule/tests/proofs/test_edge.py", False),
    ],
)
def test_only_changes_to_deployed_sources_invalidate_a_snapshot(tmp_path, monkeypatch, file, outdates):
    monkeypatch.setattr(paths, "ROOT", tmp_path)
    (tmp_path / file).parent.mkdir(parents=True)
    (tmp_path / file).write_text("old")
    before = snapshot.source_digest("image")
    (tmp_path / file).write_text("new")
    assert (snapshot.source_digest("image") != before) == outdates


def test_an_unfinished_outdated_pruned_or_old_snapshot_is_not_used(tmp_path, monkeypatch):
    inspected = subprocess.CompletedProcess([], 0)
    monkeypatch.setattr(paths, "SNAPSHOTS", tmp_path)
    monkeypatch.setattr(hosts, "docker", lambda *_: inspected)
    saved = snapshot.Snapshot("default", "digest")
    saved.directory.mkdir()
    assert not saved.usable()
    saved.stamp.write_text("digest")
    assert saved.usable()
    assert not snapshot.Snapshot("default", "another").usable()
    inspected.returncode = 1
    assert not saved.usable()
    inspected.returncode = 0
    os.utime(saved.stamp, (0, 0))
    assert not saved.usable()
