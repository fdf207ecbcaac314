"""Role region's looks at what the region's nodes differ in: what `holdfast compare` said decides. A script plays Docker."""

import json
import os
from pathlib import Path
from typing import Any

import pytest
from plays import run_play
from programs import write_program

ALIKE = {"healable": 0, "unread": {}, "text": "7 keys are alike on the 3 nodes of east.\n"}
MISSED = {"healable": 2, "unread": {}, "text": "2 keys of 7 are not alike:\nNext: holdfast compare --heal\n"}
PARKED = {"healable": 0, "unread": {}, "text": "1 key of 7 is not alike:\nNext: holdfast parked restamp db_g1\n"}
AWAY = {"healable": 0, "unread": {"db_g3": "it does not answer"}, "text": "7 keys are alike.\nNot read: db_g3: it does not answer.\n"}


def play(place: Path, entry: str, code: int, told: dict[str, Any], **given: Any) -> tuple[int, str, list[str]]:
    """(exit code, what Ansible said, how `holdfast` was called)."""
    listing = '#!/bin/sh\n[ "$1" != ps ] || exec echo app_cp_1'
    write_program(place / "docker", f'{listing}\nprintf "%s\\n" "$@" >> {place}/called\ncat {place}/told\nexit {code}\n')
    (place / "told").write_text(json.dumps(told))
    tasks = [{"ansible.builtin.import_role": {"name": "region", "tasks_from": entry}}]
    known = {"region_nodes": [], "region_other": "west", "region_export_file": "/none"}
    path = f"{place}:{os.environ['PATH']}"
    done = run_play(place, {"tasks": tasks}, "-e", json.dumps(given), hosts={"a1": None}, variables=known, PATH=path)
    called = (place / "called").read_text().splitlines()
    return done.returncode, " ".join((done.stdout + done.stderr).split()), called


@pytest.mark.parametrize(
    ("code", "told", "passed"),
    [(0, ALIKE, True), (4, PARKED, True), (4, MISSED, False), (3, AWAY, False), (2, {"text": "", "unread": {}, "healable": 0}, False)],
)
def test_only_what_has_another_cure_may_be_left(tmp_path: Path, code: int, told: dict[str, Any], passed: bool) -> None:
    ended, said, called = play(tmp_path, "healed", code, told)
    assert (ended == 0) is passed, said
    assert all(line in said for line in told["text"].splitlines()), said
    assert called == ["exec", "app_cp_1", "holdfast", "compare", "--json"]


def test_one_key_is_healed_alone_whatever_its_name(tmp_path: Path) -> None:
    ended, said, called = play(tmp_path, "heal", 0, {**ALIKE, "healed": 1}, face="ap", key="--a 'key'")
    assert ended == 0 and "changed=1" in said, said
    assert called[4:] == ["--json", "--face", "ap", "--key=--a 'key'", "--heal"]
