"""Classifying an old region's unreplicated writes (region/compare.py), and replaying them (region/replay.py)."""

from __future__ import annotations

import asyncio
from argparse import Namespace
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from holdfast.errors import SettingsError
from holdfast.nodes.guard import FENCED, MEMBER, PROMOTED, RECOVERING
from holdfast.nodes.status import Status
from holdfast.region.compare import SLACK_MS, ActiveRegion, Entry, classify
from holdfast.region.edge_store import Reply
from holdfast.region.lost_writes import Content, LostFile, read_lines, read_summary
from holdfast.region.replay import Replay
from holdfast.region.replay import classify as judge_replay
from holdfast.region.serving import RegionRefused

from app.tests.unit.compared_regions import EAST, NAMES, WEST, cp, planned, status

WRITTEN_MS = 1_000_000
SERVING = ActiveRegion("east", 2, NAMES, {}, 2, {"cp": "", "ap": ""})


def ap(epoch: int, ms: int, kind: str = "v", origin: str = "a", replaced: str = "") -> Entry:
    return Entry(f"{epoch:08x}.{ms:012x}0000.{origin}", kind, replaced)


def on(names: str, held: Entry) -> dict[str, Entry]:
    return dict.fromkeys(names, held)


def copied(**after_made: int) -> ActiveRegion:
    return replace(SERVING, copied_ms={n: WRITTEN_MS + ms for n, ms in after_made.items()})


OLD, OLDER, NEWER, NEW = cp(1, WRITTEN_MS), cp(1, WRITTEN_MS - 1), cp(1, WRITTEN_MS + 1), cp(2, WRITTEN_MS)
DEL_OLD, DEL_OLDER, DEL_NEW = cp(1, WRITTEN_MS, "d"), cp(1, WRITTEN_MS - 1, "d"), cp(2, WRITTEN_MS, "d")
KEPT, SWAPPED, EXPIRING = f"v l={OLD.version}", f"v l={NEW.version},{OLD.version}", cp(1, WRITTEN_MS, "v e=7")
LONG = SLACK_MS
MOVED = replace(SERVING, epoch=3)
HERE = replace(MOVED, seen_ms={"a": WRITTEN_MS + LONG, "b": WRITTEN_MS + LONG})
CP_TABLE: list[tuple[str, dict[str, Entry], dict[str, Entry], ActiveRegion, str, bool]] = [
    ("came through", on("abc", OLD), on("abc", OLD), SERVING, "same", False),
    ("stored again by a ballot", on("abc", cp(1, WRITTEN_MS + 1, KEPT)), on("abc", OLD), SERVING, "same", False),
    ("stored again there", on("abc", OLD), on("abc", cp(2, WRITTEN_MS, KEPT)), SERVING, "same", False),
    ("an older one was stored again", on("abc", NEWER), on("abc", cp(2, WRITTEN_MS, KEPT)), SERVING, "safe", True),
    (
        "replaced by compare-and-set",
        on("abc", OLD),
        on("abc", cp(2, WRITTEN_MS, SWAPPED)),
        SERVING,
        "superseded",
        False,
    ),
    ("expired, and nothing is there", on("abc", EXPIRING), {}, replace(SERVING, now_ms=7), "moot", True),
    ("not expired yet", on("abc", EXPIRING), {}, replace(SERVING, now_ms=6), "safe", True),
    ("expired over an older one", on("abc", EXPIRING), on("abc", OLDER), replace(SERVING, now_ms=7), "safe", True),
    ("came through to one copy", on("abc", OLD), {**on("ab", OLDER), "c": OLD}, SERVING, "same", False),
    ("never came", on("abc", OLD), {}, SERVING, "safe", True),
    ("an older one came", on("abc", OLD), on("abc", OLDER), SERVING, "safe", True),
    ("a delete that did not come", on("abc", DEL_OLD), on("abc", OLDER), SERVING, "safe", True),
    ("a write over a delete", on("abc", OLD), on("abc", DEL_OLDER), SERVING, "safe", True),
    ("on a minority", on("a", OLD), {}, SERVING, "safe", False),
    ("on a minority, over one that was", {"a": NEWER, **on("bc", OLD)}, on("abc", OLDER), SERVING, "safe", True),
    ("a larger one of before is there", on("abc", OLD), on("a", NEWER), SERVING, "superseded", False),
    ("deleted on both sides", on("abc", DEL_OLD), {}, SERVING, "moot", True),
    ("deleted on both sides since", on("abc", DEL_OLD), on("abc", DEL_NEW), SERVING, "moot", True),
    ("written since", on("abc", OLD), on("abc", NEW), SERVING, "conflict", True),
    ("deleted since", on("abc", OLD), on("abc", DEL_NEW), SERVING, "conflict", True),
    ("a delete, and written since", on("abc", DEL_OLD), on("abc", NEW), SERVING, "conflict", True),
    ("on a minority, written since", on("a", OLD), on("abc", NEW), SERVING, "conflict", False),
    ("one copy still shows it", on("abc", OLD), {"a": OLD, **on("bc", NEW)}, SERVING, "superseded", True),
    ("long there, written since", on("abc", OLD), on("abc", NEW), copied(a=LONG, b=LONG), "superseded", True),
    ("one copy is not enough to know", on("abc", OLD), on("abc", NEW), copied(a=LONG), "conflict", True),
    ("nor is a heartbeat just after it", on("abc", OLD), on("abc", NEW), copied(a=LONG - 1, b=LONG), "conflict", True),
    ("long there does not hide a gap", on("abc", OLD), on("abc", OLDER), copied(a=LONG, b=LONG), "safe", True),
    (
        "gone, and deletes were collected since",
        on("abc", OLD),
        {},
        replace(SERVING, floors={"cp": DEL_NEW.version}),
        "conflict",
        True,
    ),
    ("a floor of before", on("abc", OLD), {}, replace(SERVING, floors={"cp": NEWER.version}), "safe", True),
    # The active region's epoch has risen since its promotion.
    ("written since, at an epoch gone by", on("abc", OLD), on("abc", NEW), MOVED, "conflict", True),
    ("also if the old one is larger", on("abc", cp(2, WRITTEN_MS + 1)), on("abc", NEW), MOVED, "conflict", True),
    (
        "also if an old node had none of it",
        {"a": NEWER, "b": cp(2, WRITTEN_MS + 1)},
        on("abc", NEW),
        MOVED,
        "conflict",
        True,
    ),
    ("collected at an epoch gone by", on("abc", OLD), {}, replace(MOVED, floors={"cp": NEW.version}), "conflict", True),
    ("an older one came, long ago", on("abc", OLD), on("abc", OLDER), MOVED, "safe", True),
    # The old region was promoted at epoch 2, but the region that is now active never stopped serving.
    ("it had that when it wrote over it", on("abc", NEW), on("abc", OLD), HERE, "safe", True),
    ("it had not surely", on("abc", NEW), on("abc", cp(1, WRITTEN_MS + 1)), HERE, "conflict", True),
    ("nor what came after its own", on("abc", NEW), on("abc", cp(3, WRITTEN_MS)), HERE, "conflict", True),
    ("its copy was written over there", on("abc", OLD), on("abc", cp(1, WRITTEN_MS + 1)), HERE, "superseded", True),
    (
        "its copy, and what is there is less",
        on("abc", cp(1, WRITTEN_MS + 2)),
        on("abc", cp(1, WRITTEN_MS + 1)),
        HERE,
        "conflict",
        True,
    ),
    ("written here only", on("abc", NEW), {}, HERE, "safe", True),
    ("gone there, collected long ago", on("abc", NEW), {}, replace(HERE, floors={"cp": OLD.version}), "safe", True),
    (
        "collected since",
        on("abc", NEW),
        {},
        replace(HERE, floors={"cp": cp(1, WRITTEN_MS + 1).version}),
        "conflict",
        True,
    ),
]


@pytest.mark.parametrize(("case", "old", "there", "serving", "verdict", "acknowledged"), CP_TABLE)
def test_cp_writes_of_the_old_region_are_classified(
    case: str, old: dict[str, Entry], there: dict[str, Entry], serving: ActiveRegion, verdict: str, acknowledged: bool
) -> None:
    judged = classify("cp", old, there, serving)
    assert judged.verdict == verdict, case
    if judged.lost:
        assert judged.acknowledged == acknowledged, case
        assert judged.old.version == max(h.version for h in old.values())


AP_OLD, AP_NEW = ap(1, WRITTEN_MS), ap(2, WRITTEN_MS + 5)
AP_TABLE: list[tuple[str, dict[str, Entry], dict[str, Entry], ActiveRegion, str]] = [
    ("came through", on("abc", AP_OLD), on("b", AP_OLD), SERVING, "same"),
    ("never came", on("a", AP_OLD), {}, SERVING, "safe"),
    ("an older one came", on("a", AP_OLD), on("abc", ap(1, WRITTEN_MS - 1, origin="b")), SERVING, "safe"),
    (
        "of two origins the larger name wins",
        on("a", ap(1, WRITTEN_MS, origin="B")),
        on("a", AP_OLD),
        SERVING,
        "superseded",
    ),
    ("a larger one of before", on("a", AP_OLD), on("abc", ap(1, WRITTEN_MS + 1, origin="b")), SERVING, "superseded"),
    ("written since", on("a", AP_OLD), on("abc", AP_NEW), SERVING, "conflict"),
    ("long there, written since", on("a", AP_OLD), on("abc", AP_NEW), copied(a=LONG), "superseded"),
    ("the origin's copy must know", on("abc", AP_OLD), on("abc", AP_NEW), copied(b=LONG, c=LONG), "conflict"),
    ("deleted on both sides", on("a", ap(1, WRITTEN_MS, "d")), {}, SERVING, "moot"),
    ("gone, collected since", on("a", AP_OLD), {}, replace(SERVING, floors={"ap": AP_NEW.version}), "conflict"),
    ("written since, at an epoch gone by", on("a", AP_OLD), on("abc", AP_NEW), MOVED, "conflict"),
    ("also if the old one is larger", on("a", ap(2, WRITTEN_MS + 6)), on("abc", AP_NEW), MOVED, "conflict"),
    ("it had that when it wrote over it", on("a", AP_NEW), on("abc", AP_OLD), HERE, "safe"),
    ("it had not surely", on("a", AP_NEW), on("abc", ap(1, WRITTEN_MS + 1)), HERE, "conflict"),
    ("not that origin's", on("a", AP_NEW), on("abc", ap(1, WRITTEN_MS, origin="c")), HERE, "conflict"),
    ("replaced there", on("a", AP_OLD), on("a", ap(1, WRITTEN_MS - 9, replaced=AP_OLD.version)), SERVING, "superseded"),
]


@pytest.mark.parametrize(("case", "old", "there", "serving", "verdict"), AP_TABLE)
def test_ap_writes_of_the_old_region_are_classified(
    case: str, old: dict[str, Entry], there: dict[str, Entry], serving: ActiveRegion, verdict: str
) -> None:
    assert classify("ap", old, there, serving).verdict == verdict, case


def test_the_restamped_version_is_listed_instead_of_the_future_dated_one() -> None:
    future, anew = ap(1, WRITTEN_MS + 10**6), ap(1, WRITTEN_MS)
    judged = classify("ap", {"a": replace(anew, replaced=future.version), "b": future}, {}, SERVING)
    assert (judged.verdict, judged.old.version, judged.nodes) == ("safe", anew.version, ("a",))


def test_a_write_may_have_been_acknowledged_if_unreadable_nodes_could_complete_its_quorum() -> None:
    assert not classify("cp", on("a", OLD), {}, SERVING).acknowledged
    assert classify("cp", on("a", OLD), {}, SERVING, silent=1).acknowledged


AWAY = Status(False, "connect")


def test_the_plan_separates_readable_and_unreadable_nodes() -> None:
    found = planned(WEST, EAST)
    assert (set(found.read), found.unread, set(found.voters)) == (set(NAMES), {}, set(NAMES))
    assert (found.serving.region, found.serving.epoch, found.serving.copied_ms) == ("east", 2, dict.fromkeys(NAMES, 5))
    assert set(planned({n: status(n, "west", 1, MEMBER) for n in NAMES}, EAST).read) == set(NAMES)
    unread = planned({**WEST, "b": AWAY, "c": replace(WEST["c"], role="replica")}, EAST).unread
    assert set(unread) == {"b", "c"}
    assert "overwritten" in unread["c"]
    assert planned({**WEST, "b": AWAY}, EAST, without="b").unread == {}


def with_fields(statuses: dict[str, Status], **more: Any) -> dict[str, Status]:
    return {n: replace(s, **more) for n, s in statuses.items()}


OLD_WEST = {n: status(n, "west", 4, FENCED, fenced_from=MEMBER, fenced_epoch=1) for n in NAMES}
AT_4 = {n: status(n, "east", 4, MEMBER, 2, copied_ms=5) for n in NAMES}
PROMOTED_AT_2 = with_fields(AT_4, promoted_epoch=2)
BARE = status("a", "east", 4, MEMBER, 2)


@pytest.mark.parametrize(
    ("own", "peers", "diverged", "copied", "seen"),
    [
        (OLD_WEST, PROMOTED_AT_2, 2, "abc", None),
        (OLD_WEST, PROMOTED_AT_2 | {"a": BARE}, 2, "bc", None),  # node a was wiped and repaired later
        (OLD_WEST, PROMOTED_AT_2 | {"a": replace(BARE, promoted_epoch=1)}, 1, "bc", None),
        (with_fields(OLD_WEST, promoted_epoch=1, copied_ms=9), PROMOTED_AT_2, 2, "abc", None),
        (OLD_WEST, with_fields(PROMOTED_AT_2, history=4), 2, "abc", None),  # east was restored later
        # No node knows the promotion's epoch, so it is inferred from the old region's epoch and from later fences.
        (OLD_WEST, AT_4, 2, "abc", None),
        (with_fields(OLD_WEST, fenced_epoch=3), AT_4, 4, "abc", None),
        (with_fields(OLD_WEST, fenced_epoch=None), AT_4, 4, "abc", None),
        (with_fields(OLD_WEST, fenced_epoch=2), with_fields(AT_4, fenced_epoch=2), 2, "abc", None),
        (OLD_WEST, with_fields(AT_4, history=4), 2, "", None),  # copied_ms may date from the restore
        # The old region is the one that was promoted last.
        (with_fields(OLD_WEST, promoted_epoch=3, copied_ms=9), PROMOTED_AT_2, 3, "abc", "abc"),
        (with_fields(OLD_WEST, promoted_epoch=3), AT_4, 3, "abc", ""),
        ({**OLD_WEST, "b": replace(OLD_WEST["b"], promoted_epoch=3, copied_ms=9)}, PROMOTED_AT_2, 3, "abc", "b"),
    ],
)
def test_the_plan_finds_the_epoch_at_which_the_regions_diverged(
    own: Any, peers: Any, diverged: int, copied: str, seen: str | None
) -> None:
    serving = planned(own, peers).serving
    assert (serving.epoch, serving.diverged_epoch) == (4, diverged)
    assert serving.copied_ms == dict.fromkeys(copied, 5)
    assert serving.seen_ms == (None if seen is None else dict.fromkeys(seen, 9))


@pytest.mark.parametrize(
    ("own", "peers", "message"),
    [
        (WEST, dict.fromkeys(NAMES, AWAY), "no node in PEER_NODES"),
        (WEST, {n: status(n, "east", 2, RECOVERING) for n in NAMES}, "no node in PEER_NODES"),
        ({n: status(n, "west", 2, MEMBER) for n in NAMES}, EAST, "not the old region"),
        ({n: status(n, "west", 3, FENCED) for n in NAMES}, EAST, "not the old region"),
        (WEST, {**EAST, "c": AWAY}, "--without-peer c"),
        (WEST, {**EAST, "c": status("c", "east", 2, PROMOTED, 1)}, "--without-peer c"),
        (WEST, {**EAST, "c": status("c", "east", 1, MEMBER, 3)}, "--without-peer c"),
        ({n: replace(s, role="replica") for n, s in WEST.items()}, EAST, "overwritten"),
    ],
)
def test_compare_is_refused_unless_the_other_region_is_active_and_readable(own: Any, peers: Any, message: str) -> None:
    with pytest.raises(RegionRefused, match=message):
        planned(own, peers)


def test_a_majority_of_the_serving_region_is_needed() -> None:
    assert set(planned(WEST, {**EAST, "c": AWAY}, without_peers="c").voters) == {"a", "b"}
    with pytest.raises(RegionRefused):
        planned(WEST, {**EAST, "b": AWAY, "c": AWAY}, without_peers="bc")


def line(there: Entry | None = None, kind: str = "value", **more: Any) -> dict[str, Any]:
    shown = there and {"version": there.version, "kind": "tombstone" if there.kind == "d" else "value"}
    return {"kind": kind, "value": "x" if kind == "value" else None, "there": shown, **more}


def now(version: str, value: str | None, expires_ms: int | None = None) -> Reply:
    return Reply("ok", version, Content(value and value.encode(), expires_ms), now_ms=WRITTEN_MS)


@pytest.mark.parametrize(
    ("record", "present", "end"),
    [
        (line(), now("", None), None),
        (line(DEL_OLDER), now("", None), None),
        (line(OLDER), now(OLDER.version, "old"), None),
        (line(NEW), now(NEW.version, "new"), None),
        (line(OLDER), now("", None), "changed"),
        (line(), now(NEW.version, "y"), "changed"),
        (line(OLDER), now(NEW.version, "y"), "changed"),
        (line(), now(NEW.version, "x"), "already"),
        (line(OLDER), now(OLD.version, "x"), "changed"),
        (line(OLDER, "tombstone"), now(OLDER.version, "old"), None),
        (line(OLDER, "tombstone"), now("", None), "already"),
        (line(OLDER, "tombstone"), now(NEW.version, "y"), "changed"),
        (line(expires=WRITTEN_MS + 1), now("", None), None),
        (line(expires=WRITTEN_MS), now("", None), "already"),
        (line(OLDER, expires=WRITTEN_MS), now(OLDER.version, "old"), None),
        (line(expires=2 * WRITTEN_MS), now(NEW.version, "x", 2 * WRITTEN_MS + 30), "already"),
        (line(expires=2 * WRITTEN_MS), now(NEW.version, "x"), "changed"),
        (line() | {"there": {"version": OLDER.version, "kind": "value", "expires": WRITTEN_MS}}, now("", None), None),
        (
            line() | {"there": {"version": OLDER.version, "kind": "value", "expires": WRITTEN_MS + 1}},
            now("", None),
            "changed",
        ),
    ],
)
def test_replay_writes_only_keys_that_are_unchanged_since_the_comparison(
    record: dict[str, Any], present: Reply, end: str | None
) -> None:
    assert judge_replay(record, present, 2) == end


class Reading(Replay):
    """A replay whose reads return the old region's value with a version from epoch 2."""

    async def _pace(self) -> None:
        pass

    async def _read(self, _line: dict[str, Any]) -> Reply:
        return now(NEW.version, "x")


@pytest.mark.parametrize(("diverged", "end"), [(2, "already"), (3, "changed")])
def test_replay_uses_the_divergence_epoch_to_recognize_replayed_writes(
    diverged: int, end: str, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr("holdfast.region.replay.make_access", lambda *_given: None)
    arguments = Namespace(classes=[], key=[], drills=False, ca_file=None, token_file=None, timeout=1, rate=1)
    arguments.resolver = None
    replay = Reading(tmp_path, {"epoch": 3, "parted_epoch": diverged}, arguments, ())
    assert asyncio.run(replay._replay_line(line())) == end


def test_the_output_file_is_private_and_atomic_and_rejected_if_damaged(tmp_path: Path) -> None:
    path = tmp_path / "lost.jsonl"
    out = LostFile(str(path))
    out.line({"face": "cp", "key": "a\nb\u2028ü", "version": OLD.version, "class": "safe", **line()})
    assert not path.exists(), "the file must not appear until it is complete"
    out.end({"type": "summary", "lines": 1})
    assert path.stat().st_mode & 0o777 == 0o600
    assert list(tmp_path.iterdir()) == [path]
    assert read_summary(path)["lines"] == 1
    assert [r["key"] for r in read_lines(path)] == ["a\nb\u2028ü"]
    whole = path.read_bytes()
    first, last = whole.splitlines(keepends=True)
    for value in (b'null, "value_base64": "/w="', b"null", b'"x", "expires": "soon"'):
        path.write_bytes(whole.replace(b'"x"', value))
        with pytest.raises(SettingsError, match="damaged"):
            read_summary(path)
    for broken in (first, whole[:-1], whole[:-9], b"", last, first * 2 + last, first[5:] + last, b"{}\n" + last):
        path.write_bytes(broken)
        with pytest.raises(SettingsError, match=r"truncated|lines|damaged"):
            read_summary(path)
    with pytest.raises(SettingsError, match="cannot be written"):
        LostFile(str(tmp_path / "nowhere" / "x"))


def test_an_abandoned_output_file_is_removed(tmp_path: Path) -> None:
    out = LostFile(str(tmp_path / "x"))
    out.line({})
    out.abandon()
    assert list(tmp_path.iterdir()) == []


def test_a_missing_file_of_unreplicated_writes_is_named(tmp_path: Path) -> None:
    with pytest.raises(SettingsError, match=r"absent\.jsonl"):
        read_summary(tmp_path / "absent.jsonl")
