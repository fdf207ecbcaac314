"""`holdfast backup verify`: choosing a census (a backup's list of keys) and checking a restore against it."""

from __future__ import annotations

import json
import math
import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from holdfast import moments
from holdfast.backup import census, restore
from holdfast.backup import plan as backup_plan
from holdfast.backup import verify as backup_verify
from holdfast.backup.errors import Refused
from holdfast.backup.plan import Part, Plan
from holdfast.backup.sets import Base, Set

from app.tests.unit.fake_node import START, FakeNode, run

OLD, NEW = moments.stamp(START) + "-aaaaaa", moments.stamp(START + 7200) + "-bbbbbb"


def backup_with_census(line: str, at: float, sentinel: str | None = None) -> Set:
    about = {"path": f"census/{at}.gz", "bytes": 1, "sha256": "", "began": at - 10, "ended": at, "keys": 9}
    return Set(at + 10, "n", (line, "b", ("i",)), 0, (), (), (), (), None, {"census": about, "sentinel": sentinel})


def test_a_census_from_before_an_in_place_restore_is_not_used_after_it():
    before, after = backup_with_census(OLD, START + 3600), backup_with_census(NEW, START + 7300)
    assert backup_verify.pick([before, after], NEW, START + 7400).ended == START + 7300
    assert backup_verify.pick([before, after], OLD, START + 7400).ended == START + 3600
    with pytest.raises(Refused, match="no census"):
        backup_verify.pick([before], NEW, START + 7290)


def test_an_outdated_census_is_not_used():
    sets, limit = [backup_with_census(OLD, START)], START + backup_verify.CENSUS_MAX_AGE_SEC
    assert backup_verify.pick(sets, OLD, limit).ended == START
    with pytest.raises(Refused, match="too old"):
        backup_verify.pick(sets, OLD, limit + 1)


class Restored:
    """A fake ScratchNode that holds one key."""

    def __init__(self, version: str) -> None:
        self.version = version

    def __enter__(self):
        return self

    def __exit__(self, *_what: object) -> None:
        pass

    load_sec = 0.0

    def ask(self, commands):
        return [self._one(*c) for c in commands]

    def _one(self, verb: str, *words):
        if verb == "INFO":
            return b"db0:keys=1,expires=0"
        if verb == "HMGET":
            return [self.version.encode(), b"v", b"x"]
        return b"recovering" if verb == "HGET" else str(int(START + 5) * 1000).encode()


def verdict(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    key: str,
    version: str,
    to: float,
    newest: bool = False,
    kind: str = "v",
):
    row = census.Row(key.encode(), "00000001.0000000000000001.a", kind, "c")
    monkeypatch.setattr(backup_verify, "ScratchNode", lambda _directory: Restored(version))
    monkeypatch.setattr(backup_verify.censuses, "rows", lambda *_what: iter([row]))
    # The old timeline's heartbeat is newer than the restored data's heartbeat, and must be ignored.
    sets = [
        backup_with_census(OLD, START + 7000, str(int(START + 7000) * 1000)),
        backup_with_census(NEW, START + 7290, str(int(START) * 1000)),
    ]
    return backup_verify.verify(tmp_path, sets, Plan(to, newest, NEW, None, ()), tmp_path)


def test_an_ap_version_dated_after_the_restore_time_fails(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    to = math.floor(START) + 7295
    at = f"00000001.{to * 1000 + 1000:012x}0000.db_g1"
    late = verdict(tmp_path, monkeypatch, "ap:a", at, to)
    assert late.wrong_count == 1
    assert "after the restore point" in late.wrong[0][1]
    early = f"00000001.{to * 1000 + 999:012x}0000.db_g1"  # written elsewhere, by a clock that is ahead
    for good in (
        verdict(tmp_path, monkeypatch, "ap:a", early, to),
        verdict(tmp_path, monkeypatch, "ap:a", at, to, newest=True),
        verdict(tmp_path, monkeypatch, "cp:a", at, to),  # the time in a CP tag is not checked
    ):
        assert (good.wrong_count, good.younger) == (0, 1)


def test_only_a_key_that_had_expired_may_be_missing(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    to = math.floor(START) + 7295
    found = [verdict(tmp_path, monkeypatch, "ap:a", "", to, kind=f"v e={(to + sec) * 1000}") for sec in (0, 2)]
    assert [(one.collected, one.wrong_count) for one in found] == [(1, 0), (0, 1)]


def piece(incr: str, take: int) -> Part:
    return Part(incr, take, ())


def test_restore_metadata_matches_a_plan_if_both_end_at_the_same_aof_position():
    plan = Plan(7, False, "l", Base("l", "b.rdb", 1, "", 1), (piece("i", 100), piece("j", 50)))
    assert plan.matches(json.loads(json.dumps(plan.as_json())))
    older = replace(plan, base=None, parts=(piece("h", 20), *plan.parts))  # as if the latest base were damaged
    assert plan.matches(older.as_json())
    assert older.matches(plan.as_json())
    assert plan.matches(replace(plan, parts=(*plan.parts, piece("k", 0))).as_json())
    for other in (
        replace(plan, moment=8),
        replace(plan, newest=True),
        replace(plan, line="m"),
        replace(plan, parts=(piece("i", 100), piece("j", 51))),
        replace(plan, parts=(piece("i", 99), piece("j", 50))),
        replace(plan, parts=()),
    ):
        assert not plan.matches(other.as_json())
    assert not plan.matches({})


def test_verify_refuses_a_directory_restored_to_a_different_time(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    node = FakeNode(tmp_path)
    for number in range(3):
        node.write(f"k{number}")
        node.clock += 10
        node.collect()
    to, into = int(START) + 10, tmp_path / "r"
    restore.restore(node.store, backup_plan.choose(node.sets(), to), into, "x" * 32)
    result = json.loads((into / "restored.json").read_text())
    assert (result["moment"], result["line"]) == (to, node.sets()[0].listing[0])
    verify = ("verify", "--store", node.store, "--directory", into, "--to")
    # Failing on the missing census shows that the check of the restore time passed.
    assert "no census" in run(*verify, moments.format_time(to))[1][-1]["why"]
    for other in (moments.format_time(to + 10), "newest"):
        code, events = run(*verify, other)
        assert code == 4
        assert "not restored to" in events[-1]["why"]
    # A restore to "newest" stays valid after newer backups are taken.
    shutil.rmtree(into)
    restore.restore(node.store, backup_plan.choose(node.sets(), None), into, "x" * 32)
    node.clock += 10
    node.write("later")
    node.collect()
    assert "no census" in run(*verify, "newest")[1][-1]["why"]
    (into / "restored.json").unlink()
    assert "was not restored" in run(*verify, "newest")[1][-1]["why"]
