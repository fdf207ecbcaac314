"""How role region acts on the result of `holdfast compare`. `docker` is a stub."""

import json
import os
from pathlib import Path
from typing import Any

import pytest

from tests.support.containers import LIST_RUNNING
from tests.support.plays import run_play
from tests.support.stubs import Reply, Stub

IDENTICAL = {"healable": 0, "unread": {}, "text": "7 keys are alike on the 3 nodes of east.\n"}
MISSED = {"healable": 2, "unread": {}, "text": "2 keys of 7 are not alike:\nNext: holdfast compare --heal\n"}
PARKED = {"healable": 0, "unread": {}, "text": "1 key of 7 is not alike:\nNext: holdfast parked restamp db_g1\n"}
UNREACHABLE = {
    "healable": 0,
    "unread": {"db_g3": "it does not answer"},
    "text": "7 keys are alike.\nNot read: db_g3: it does not answer.\n",
}


def play(place: Path, entry: str, code: int, report: dict[str, Any], **given: Any) -> tuple[int, str, list[str]]:
    """Return (exit code, Ansible's output, the arguments passed to `docker`)."""
    rules = {LIST_RUNNING: "app_cp_1", "exec app_cp_1 holdfast compare *": Reply(json.dumps(report), code=code)}
    docker = Stub(place / "docker", rules)
    tasks = [{"ansible.builtin.import_role": {"name": "region", "tasks_from": entry}}]
    known = {"region_nodes": [], "region_other": "west", "region_export_file": "/none"}
    path = f"{place}:{os.environ['PATH']}"
    done = run_play(place, {"tasks": tasks}, "-e", json.dumps(given), hosts={"a1": None}, variables=known, PATH=path)
    called = [word for call in docker.calls if call.args[0] == "exec" for word in call.args]
    return done.returncode, " ".join((done.stdout + done.stderr).split()), called


@pytest.mark.parametrize(
    ("code", "report", "passed"),
    [
        (0, IDENTICAL, True),
        (4, PARKED, True),
        (4, MISSED, False),
        (3, UNREACHABLE, False),
        (2, {"text": "", "unread": {}, "healable": 0}, False),
    ],
)
def test_verification_tolerates_only_differences_that_healing_cannot_fix(
    tmp_path: Path, code: int, report: dict[str, Any], passed: bool
) -> None:
    exit_code, output, called = play(tmp_path, "healed", code, report)
    assert (exit_code == 0) is passed, output
    assert all(line in output for line in report["text"].splitlines()), output
    assert called == ["exec", "app_cp_1", "holdfast", "compare", "--json"]


def test_a_single_key_with_special_characters_can_be_healed(tmp_path: Path) -> None:
    exit_code, output, called = play(tmp_path, "heal", 0, {**IDENTICAL, "healed": 1}, face="ap", key="--a 'key'")
    assert exit_code == 0 and "changed=1" in output, output
    assert called[4:] == ["--json", "--face", "ap", "--key=--a 'key'", "--heal"]
