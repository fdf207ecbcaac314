"""The runbook lock: takeover rules and mutual exclusion."""

import json
import os
import subprocess
import time

import pytest

from tests.support import ROOT
from tests.support.role_modules import load_file
from tests.support.runs import OPERATOR


def lock_module():
    return load_file("roles/evidence/library/runbook_lock.py")


@pytest.mark.parametrize(
    ("age", "held", "wanted", "taken"),
    [
        (65, {}, {}, True),  # no heartbeat for more than stale_seconds
        (40, {}, {}, False),
        (65, {}, {"stale_seconds": 0}, False),
        (30, {}, {"take_over": "bert@elsewhere"}, True),
        (30, {}, {"take_over": "carl@elsewhere"}, False),
        (30, {}, {"over": ["earlier"]}, True),  # the role sets `over` to take over the operator's own dead run
        (30, {"run": "later"}, {"over": ["earlier"]}, False),
        (30, {"run": "mine"}, {}, True),
    ],
)
def test_a_held_lock_is_taken_only_if_stale_owned_or_overridden(tmp_path, age, held, wanted, taken):
    path, module = tmp_path / "runbook.lock", lock_module()
    existing = {
        "holder": "bert@elsewhere",
        "runbook": "move",
        "run": "earlier",
        "pid": 1,
        "since": "then",
        "heartbeat": time.time() - age,
    }
    path.write_text(json.dumps(existing | held))
    request = {"path": str(path), "state": "taken", "run": "mine", "runbook": "move", "holder": OPERATOR, "pid": 2}
    result = module.act({**request, "stale_seconds": 60, "take_over": "", "over": [], **wanted}, False)
    assert result["taken"] is taken and result["lock"]["holder"] == (OPERATOR if taken else "bert@elsewhere")
    assert json.loads(path.read_text())["run"] == ("mine" if taken else (existing | held)["run"])
    assert result["taken_over"].get("run") == ("earlier" if taken and not held else None)


def test_exactly_one_concurrent_run_gets_the_lock(tmp_path):
    """Each attempt is a separate process, as under Ansible."""
    command = [str(ROOT / ".venv/bin/python"), str(ROOT / "roles/evidence/library/runbook_lock.py")]
    started = []
    for number in range(6):
        request = {
            "path": f"{tmp_path}/runbook.lock",
            "state": "taken",
            "run": f"run-{number}",
            "holder": "anna",
            "stale_seconds": 60,
        }
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        process.stdin.write(json.dumps({"ANSIBLE_MODULE_ARGS": request}))
        process.stdin.close()
        started.append(process)
    results = [json.loads(process.stdout.read()) for process in started]
    winners = [answer["lock"]["run"] for answer in results if answer["taken"]]
    assert len(winners) == 1 and {answer["lock"]["run"] for answer in results} == set(winners)


@pytest.mark.parametrize("content", [b"{", b"", b"\0\xff", b"[]", b"{}", b'{"heartbeat": "now"}'])
def test_a_damaged_lock_is_refused_until_it_expires_or_is_taken_over(tmp_path, content):
    path = tmp_path / "runbook.lock"
    path.write_bytes(content)
    request = {
        "path": str(path),
        "state": "taken",
        "run": "mine",
        "runbook": "move",
        "holder": "anna",
        "pid": 2,
        "stale_seconds": 60,
        "over": [],
    }
    assert not lock_module().act({**request, "take_over": ""}, False)["taken"]
    assert lock_module().act({**request, "take_over": "unknown"}, True)["taken"]
    os.utime(path, (time.time() - 61,) * 2)
    assert lock_module().act({**request, "take_over": ""}, False)["taken"]
