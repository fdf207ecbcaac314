"""Audit logs stay within their size limits: on a host with Debian's logrotate, in the archive's buffer, and on a
monitor.
"""

import os
import subprocess
from datetime import UTC, datetime

import pytest
import yaml

from tests.support import ROOT
from tests.support.programs import succeeded
from tests.support.role_modules import load_file
from tests.support.role_rendering import render

ROLE = ROOT / "roles/logs"
GIB = 1 << 30
DEFAULTS = yaml.safe_load((ROLE / "defaults/main.yml").read_text())


def sparse(path, size):
    path.parent.mkdir(exist_ok=True)
    path.touch()
    os.truncate(path, size)


@pytest.mark.root  # logrotate creates root's files
@pytest.mark.parametrize(("file_bytes", "kept"), [(GIB, 4), (GIB // 2, 7)])
def test_logrotate_deletes_the_oldest_files_over_the_limit(tmp_path, file_bytes, kept):
    text = render("logs", "logrotate")
    (tmp_path / "conf").write_text(
        text.replace("/var/log/holdfast", str(tmp_path)).replace("/usr/lib/rsyslog/rsyslog-rotate", "true")
    )
    old = [tmp_path / f"audit.jsonl-2026010{day}-{1767225600 + day * 86400}.gz" for day in range(1, 8)]
    for path in old:
        sparse(path, file_bytes)
    (tmp_path / "audit.jsonl").write_text("{}\n")
    command = ["logrotate", "--force", "--state", tmp_path / "state", tmp_path / "conf"]
    succeeded(subprocess.run(command, capture_output=True, text=True))
    *left, newest = sorted(tmp_path.glob("audit.jsonl-*"))
    assert left == old[-kept:] and newest.read_text() == "{}\n"


def test_the_archive_buffer_stops_growing_while_uploads_fail(tmp_path, monkeypatch):
    send = load_file("roles/logs/files/holdfast-logs-send")
    restic = ["restic", "--no-cache", "--insecure-no-password", "--repo", str(tmp_path / "unmounted")]
    for name, value in {
        "LOG": tmp_path / "audit.jsonl",
        "STATE": tmp_path,
        "DAYS": tmp_path / "archive",
        "RESTIC": restic,
    }.items():
        monkeypatch.setattr(send, name, value)
    send.LOG.write_text(f'{{"message": "{"x" * 1000}"}}\n' * 4000)
    assert [send.archive(1 << 20), send.archive(1 << 20)] == [1, 1]
    assert 1 << 20 <= send.buffered_bytes() < (1 << 20) + 2 * send.CHUNK


def test_a_flood_from_one_host_displaces_only_its_own_collected_logs(tmp_path, monkeypatch):
    collect = load_file("roles/logs/files/holdfast-logs-collect")
    monkeypatch.setattr(collect, "HOSTS", tmp_path)
    monkeypatch.setattr(collect, "SHOWN", tmp_path / "logs.prom")
    today = f"{datetime.now(UTC):%Y-%m-%d}"
    for name in ("b1/2026-01-01.jsonl.gz", "a1/2026-01-02.jsonl.gz", "a1/2026-01-03.jsonl.gz", f"a1/{today}.jsonl"):
        sparse(tmp_path / name, 2 * GIB)
    collect.tidy({"hosts": ["a1", "b1"], "days": 90, "max_bytes": DEFAULTS["logs_collected_max_bytes"]})
    assert [str(path.relative_to(tmp_path))[:13] for path in sorted(tmp_path.glob("*/*"))] == [
        "a1/2026-01-03",
        f"a1/{today}",
        "b1/2026-01-01",
    ]
    assert not (tmp_path / f"a1/{today}.jsonl").exists(), "an oversized file must be rotated before the day ends"


@pytest.mark.root  # logrotate creates root's files
def test_the_forwarding_queue_is_bounded(tmp_path):
    text = render("logs", "logrotate", logs_forward_host="localhost")
    (tmp_path / "conf").write_text(
        text.replace("/var/log/holdfast", str(tmp_path)).replace("/usr/lib/rsyslog/rsyslog-rotate", "true")
    )
    for suffix in ["", *(f"-2026010{day}-{1767225600 + day * 86400}.gz" for day in range(1, 10))]:
        sparse(tmp_path / f"operational.jsonl{suffix}", 21 << 20)
    succeeded(
        subprocess.run(["logrotate", "--state", tmp_path / "state", tmp_path / "conf"], capture_output=True, text=True)
    )
    assert len(list(tmp_path.glob("operational.jsonl-*"))) == 7
