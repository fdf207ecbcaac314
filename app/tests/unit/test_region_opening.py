"""Planning to reopen a region when neither is active (region/opening.py): causes, epochs and refusals."""

from __future__ import annotations

import re
from dataclasses import replace

import pytest

from holdfast.nodes.guard import FENCED, MEMBER, PROMOTED, RECOVERING
from holdfast.nodes.status import Status
from holdfast.region.opening import Opening, history, opening

from tests.support.service.statuses import AWAY, NAMES, copy, primary

GONE = dict.fromkeys(NAMES, AWAY)
REPLICAS = {n: copy(n) for n in NAMES}


def started(region: str = "west", epoch: int = 1, until: int = 500, **more: object) -> dict[str, Status]:
    return {n: primary(n, region, epoch, confirmed=False, heartbeat_ms=until * 1000, **more) for n in NAMES}


def closed(region: str = "west", at: int = 2, served: int = 1, until: int = 500, **more: object) -> dict[str, Status]:
    before: dict[str, object] = {"fenced_from": MEMBER, "fenced_epoch": served, "heartbeat_ms": until * 1000}
    return {n: primary(n, region, at, FENCED, **before | more) for n in NAMES}


#: Status fields for east after a promotion at epoch 2, when it had west's writes up to time 400 s.
LATER = {"promoted_epoch": 2, "copied_ms": 400_000}


def west(own: dict[str, Status], peers: dict[str, Status], seen: int = 2, **more: object) -> Opening:
    return opening("west", own, "east", peers, seen, **more)  # type: ignore[arg-type]


def test_the_plan_gives_the_cause_epoch_and_data_loss_for_each_kind_of_outage() -> None:
    off = west(started(), GONE, 1)
    assert (off.why, off.epoch, off.refusal, off.unseen, off.lost_seconds) == ("unconfirmed", 11, "", NAMES, None)
    assert "confirm that west" in off.lines[0]
    given_up = west(closed(), REPLICAS)
    assert (given_up.why, given_up.epoch, given_up.refusal, given_up.lost_seconds) == ("fenced", 3, "", 0.0)
    loose = {n: primary(n) for n in NAMES}  # detached replicas, which still have west's guards
    assert west(closed(), loose).refusal == ""
    both = west(closed(served=2), closed("east", served=2, until=520, **LATER))
    assert (both.why, both.epoch, both.refusal, both.lost_seconds) == ("two_regions", 3, "", 121.0)
    assert "east acknowledged for up to 121 s until 1970-01-01T00:08:40Z" in both.lines[-1]
    there = opening("east", closed("east", served=2, until=520, **LATER), "west", closed(served=2), 2)
    assert (there.refusal, there.lost_seconds) == ("", 101.0), "west served after replication stopped"
    assert "west's writes up to 1970-01-01T00:06:40Z" in there.lines[1]
    assert opening("west", closed(), "", {}, 2).refusal == "", "a single-region deployment can be opened"
    doubtful = {n: primary(n, "east", 1, RECOVERING) for n in NAMES}
    assert west(closed(), doubtful).lost_seconds is None, "the loss is unknown while east's nodes are recovering"


def test_the_plan_describes_every_node() -> None:
    output = west(closed(note="east takes over", keys=7), REPLICAS | {"c": AWAY}).lines
    assert (
        "a in west: fenced at region epoch 2 (east takes over); 7 keys; last heartbeat 1970-01-01T00:08:20Z" in output
    )
    assert "a in east: replica of a in west at region epoch 1; None keys; last heartbeat an unknown time" in output
    assert "c in east: unreachable (connect)" in output
    assert "a in west: member at region epoch 1, unconfirmed" in str(west(started(), GONE).lines)


@pytest.mark.parametrize(
    ("own", "peers", "fix"),
    [
        ({n: primary(n) for n in NAMES}, REPLICAS, "west is already active at region epoch 1"),
        (
            closed(),
            {n: primary(n, "east", 2, MEMBER) for n in NAMES},
            r"east has voting nodes .a, b, c.*dr_follow.yml -e to=west",
        ),
        (closed(), {**started("east", 2), "c": primary("c", "east", 2)}, "east has voting nodes .c"),
        (
            closed(),
            {**REPLICAS, "a": primary("a", "east", 2, RECOVERING, promoted_epoch=2)},
            "promotion of east to region epoch 2 .*dr_failover.yml -e to=east",
        ),
        ({n: copy(n, "east") for n in NAMES}, GONE, r"replicas of east.*dr_failover.yml -e to=west"),
        (started() | {"c": AWAY}, GONE, r"c in west: unreachable.*without=c"),
        (started() | {"c": primary("c", fault="loading")}, GONE, "c in west: loading"),
        (
            {n: primary(n, state=RECOVERING, restored_to="a moment") for n in NAMES},
            REPLICAS,
            "no node.*rerun runbooks/restore_region.yml",
        ),
        (
            started(epoch=2) | {n: primary(n, confirmed=False) for n in "bc"},
            GONE,
            "west .*a; a quorum needs 2",
        ),
        (closed(), closed("east", 3, 2, 900, **LATER), r"up to 501 s.*Open east.*accept_data_loss=561"),
        (closed(), closed("east", 3, 2, 900), "unknown period.*accept_data_loss=60"),
        (closed(served=2), closed("east", served=2, until=561, **LATER), "up to 162 s"),
    ],
)
def test_every_refusal_suggests_a_fix(own: dict[str, Status], peers: dict[str, Status], fix: str) -> None:
    found = west(own, peers, 3).refusal
    assert re.search(fix, found), found


def test_the_accepted_data_loss_must_cover_the_estimate() -> None:
    later = closed("east", 3, 2, 900, **LATER)
    assert west(closed(), later, 3, accept_seconds=500).refusal
    assert not west(closed(), later, 3, accept_seconds=501).refusal


def test_opening_is_refused_if_an_unreachable_region_was_last_seen_at_a_higher_epoch() -> None:
    assert "more recently, at region epoch 2" in west(closed(), GONE, foreign_epoch=2).refusal
    assert not west(closed(at=4, served=3), GONE, foreign_epoch=2).refusal, "west has served at a higher epoch since"
    assert not west(closed(), REPLICAS, foreign_epoch=2).refusal, "east is reachable and holds only replicas"


def test_a_lost_node_can_be_excluded_if_a_quorum_remains() -> None:
    assert not west(started() | {"c": AWAY}, GONE, without=["c"]).refusal
    assert "quorum needs 2" in west(started() | {"b": AWAY, "c": AWAY}, GONE, without=["b", "c"]).refusal


def test_an_interrupted_opening_resumes_at_the_same_epoch() -> None:
    half = closed(at=3) | {"a": primary("a", epoch=3, fenced_epoch=1, heartbeat_ms=500_000)}
    found = west(half, REPLICAS, 3)
    assert (found.begun, found.epoch, found.refusal) == (True, 3, "")
    assert list(history("west", half).nodes) == list(NAMES), "the already unfenced node must not count as newer"
    closing = closed(at=2, served=2) | {"a": primary("a", epoch=2, confirmed=False)}
    assert not west(closing, closed("east", served=2, **LATER)).begun, "a partial self-fence is not an opening"


def test_a_promoted_but_unsettled_region_can_be_opened() -> None:
    off = {n: replace(s, guard=replace(s.guard, state=PROMOTED)) for n, s in started(epoch=2).items() if s.guard}
    assert west(off, GONE).refusal == ""
