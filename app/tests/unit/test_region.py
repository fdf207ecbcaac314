"""The rules for fencing, unfencing, confirming and promoting a region, and for arming or cancelling its failover."""

from __future__ import annotations

from dataclasses import replace

import pytest

from holdfast import cli
from holdfast.nodes.guard import FENCED, MEMBER, PROMOTED, RECOVERING, Guard
from holdfast.nodes.links import drive
from holdfast.nodes.status import Status, Statuses, served_by, serving_epoch, superseded_by, with_last_heartbeat
from holdfast.region import lease, switchover
from holdfast.region.fence import replicas_behind
from holdfast.region.promotion import promote_plan
from holdfast.region.serving import (
    RegionRefused,
    fenced_at,
    left_below,
    may_confirm,
    to_fence,
    to_self_fence,
    to_unfence,
)

from tests.support.service.statuses import AWAY, NAMES, copy, primary

GRACE = 60.0
WEST = {n: primary(n) for n in NAMES}
EAST = {n: copy(n) for n in NAMES}
DETACHED = {n: primary(n) for n in NAMES}  # east's nodes after REPLICAOF NO ONE, which still have west's guards


def east(epoch: int = 2, state: str = PROMOTED) -> dict[str, Status]:
    return {n: primary(n, "east", epoch, state) for n in NAMES}


def test_a_region_is_superseded_only_by_voters_of_the_other_region() -> None:
    assert superseded_by(east(), "west")[0] == 2
    assert superseded_by(east(3, MEMBER), "west")[0] == 3
    for harmless in (EAST, DETACHED, east(2, RECOVERING), east(2, FENCED), dict.fromkeys(NAMES, AWAY)):
        assert superseded_by(harmless, "west") == (0, "")


def test_a_fenced_peer_still_reports_the_epoch_at_which_it_served() -> None:
    over = {n: primary(n, "east", 3, FENCED, fenced_from=PROMOTED, fenced_epoch=2) for n in NAMES}
    assert served_by(over, "west") == (2, "c")
    assert served_by(over | {"a": primary("a", "east", 4)}, "west") == (4, "a")
    assert superseded_by(over, "west") == (0, ""), "a fenced region must not supersede another"
    for harmless in (
        fenced(),  # west's own guards, on its detached replicas
        {n: primary(n, "east", 3, FENCED, fenced_from=RECOVERING, fenced_epoch=2) for n in NAMES},
        {n: replace(s, role="replica") for n, s in over.items()},
        {n: primary("d", "east", 3, FENCED, fenced_from=PROMOTED, fenced_epoch=2) for n in NAMES},
        dict.fromkeys(NAMES, AWAY),
        {},
    ):
        assert served_by(harmless, "west") == (0, "")


def test_the_serving_epoch_comes_only_from_the_voters_of_the_region() -> None:
    """Fenced nodes, the other region's nodes, replicas and recovering nodes do not count."""
    assert serving_epoch(WEST, "west") == 1
    assert serving_epoch(at(5) | {"b": primary("b", epoch=5, state=PROMOTED), "c": AWAY}, "west") == 5
    assert serving_epoch(at(5) | {"b": primary("b", epoch=6)}, "west") == 6, "the highest voter's epoch must be used"
    for above in (
        primary("b", epoch=8, state=FENCED, fenced_from=MEMBER, fenced_epoch=5),
        primary("b", epoch=8, state=RECOVERING),
        primary("b", "east", 8),
        primary("a", epoch=8),
        copy("b", epoch=8),
    ):
        assert serving_epoch(at(5) | {"b": above}, "west") == 5
    for nobody in (fenced(), EAST, dict.fromkeys(NAMES, AWAY), {n: Status(True) for n in NAMES}, {}):
        assert serving_epoch(nobody, "west") == 0
    assert serving_epoch(DETACHED, "east") == 0


def closed_at(epoch: int) -> dict[str, Status]:
    """East after it fenced itself in a split brain, at the same epoch at which it served."""
    return {n: primary(n, "east", epoch, FENCED, fenced_from=MEMBER, fenced_epoch=epoch) for n in NAMES}


def unconfirmed(*names: str) -> dict[str, Status]:
    return {n: primary(n, confirmed=n not in names) for n in NAMES}


def at(epoch: int, *names: str) -> dict[str, Status]:
    return {n: primary(n, epoch=epoch, confirmed=n not in names) for n in NAMES}


@pytest.mark.parametrize(
    ("own", "peers", "confirmed"),
    [
        (unconfirmed("a"), {}, True),
        (unconfirmed("a"), dict.fromkeys(NAMES, AWAY), True),
        (unconfirmed("a", "b"), dict.fromkeys(NAMES, AWAY), False),
        (unconfirmed("a", "b"), {}, False),
        (unconfirmed(*NAMES), EAST, True),
        (unconfirmed(*NAMES), {**EAST, "c": AWAY}, True),
        (unconfirmed(*NAMES), {"a": EAST["a"], "b": AWAY, "c": AWAY}, False),
        (unconfirmed(*NAMES), DETACHED, False),  # detached replicas: a promotion may be in progress
        (unconfirmed(*NAMES), east(), False),
        (unconfirmed("a"), east(), False),  # even though the other west nodes stayed up
        (unconfirmed(*NAMES), {**EAST, "a": primary("a", "east", 2)}, False),
        (at(3, *NAMES), east(2), False),  # both claim to be active, and east's data may be newer
        (at(3, *NAMES), {**EAST, "a": primary("a", "east", 2)}, False),
        (at(3, *NAMES), east(2, FENCED), True),
        (at(2, *NAMES), closed_at(2), False),  # east also served at 2, and fenced itself
        (at(2, "a"), closed_at(2), False),
        (at(3, *NAMES), closed_at(2), True),
        (at(3, "a"), east(2), True),  # the west nodes that serve at 3 have already superseded east
        (unconfirmed(*NAMES), {**EAST, "a": primary("a", "east", 2, RECOVERING)}, True),
        (unconfirmed(*NAMES), east(2, RECOVERING), False),
        (unconfirmed(*NAMES), east(2, FENCED), False),  # east has served more recently
        (unconfirmed(*NAMES), east(1, FENCED), True),
        ({**unconfirmed("a"), "b": primary("b", epoch=2)}, {}, False),
        ({**unconfirmed("a"), "b": AWAY}, {}, False),
        ({**unconfirmed("a"), "a": primary("a", state=RECOVERING, confirmed=False)}, {}, False),
        ({**unconfirmed("a"), "a": copy("a")}, {}, False),
    ],
)
def test_a_restarted_node_is_confirmed_only_if_a_majority_rules_out_a_promotion(
    own: dict[str, Status], peers: dict[str, Status], confirmed: bool
) -> None:
    assert bool(may_confirm("a", own, peers, "west")) == confirmed


def test_fence_covers_the_primaries_and_requires_a_higher_epoch() -> None:
    assert set(to_fence(WEST, "west", 2)) == set(NAMES)
    assert to_fence({n: primary(n, epoch=2, state=FENCED) for n in NAMES}, "west", 2) == {}
    assert set(to_fence({**WEST, "a": AWAY, "b": copy("b")}, "west", 2)) == {"c"}
    for epoch in (0, 1):
        with pytest.raises(RegionRefused):
            to_fence(WEST, "west", epoch)
    with pytest.raises(RegionRefused):
        to_fence({n: primary(n, epoch=3, state=FENCED) for n in NAMES}, "west", 2)


def test_a_region_fences_itself_when_superseded_or_after_a_lasting_split_brain() -> None:
    own = {n: primary(n, epoch=2) for n in NAMES}
    assert to_self_fence(own, "west", 2, 0) == {}, "a peer at the same epoch does not supersede this region"
    closed = to_self_fence(own | {"c": primary("c", epoch=2, state=FENCED)}, "west", 2, 2)
    assert {n: (after.state, after.region_epoch) for n, (_, after) in closed.items()} == {
        "a": (FENCED, 2),
        "b": (FENCED, 2),
    }
    assert {after.region_epoch for _, after in to_self_fence(own, "west", 3, 0).values()} == {3}
    assert to_self_fence({n: copy(n) for n in NAMES} | {"a": AWAY}, "west", 3, 3) == {}


def test_a_reopened_region_is_not_fenced_by_a_stale_split_brain_observation() -> None:
    """The split brain was observed before `unfence`, but the node statuses were read after it."""
    unfenced = {n: primary(n, epoch=3, fenced_from=MEMBER, fenced_epoch=2) for n in NAMES}
    assert to_self_fence(unfenced, "west", 2, 2) == {}
    assert set(to_self_fence(unfenced | {"a": primary("a", epoch=2)}, "west", 2, 2)) == {"a"}


def fenced(epoch: int = 2, was: str = MEMBER) -> dict[str, Status]:
    return {n: primary(n, epoch=epoch, state=FENCED, fenced_from=was) for n in NAMES}


def test_unfence_restores_the_previous_state_and_is_refused_when_unsafe() -> None:
    moves = to_unfence(fenced(), EAST, "west", 2, False)
    assert {after.state for _, after in moves.values()} == {MEMBER}
    assert {after.state for _, after in to_unfence(fenced(was=PROMOTED), EAST, "west", 2, False).values()} == {PROMOTED}
    assert {after.state for _, after in to_unfence(fenced(was=RECOVERING), EAST, "west", 2, False).values()} == {
        RECOVERING
    }
    assert fenced_at(fenced(), "west", 2) == list(NAMES)
    assert to_unfence({**fenced(), "a": AWAY}, EAST, "west", 2, False).keys() == {"b", "c"}
    assert to_unfence(fenced(), dict.fromkeys(NAMES, AWAY), "west", 2, True)
    for own, peers, confirmed in (
        (fenced(), east(), True),
        (fenced(), dict.fromkeys(NAMES, AWAY), False),
        (fenced(), DETACHED | {"a": primary("a", "east", 2, RECOVERING), "b": AWAY}, False),
        (fenced(3), EAST, False),
        ({**fenced(), "a": AWAY, "b": AWAY}, EAST, False),
        (WEST, EAST, False),
    ):
        with pytest.raises(RegionRefused):
            to_unfence(own, peers, "west", 2, confirmed)


def test_unfence_gives_no_vote_to_a_node_that_was_behind_before_the_fence() -> None:
    """Only ``fenced_epoch`` shows that the node was behind.

    The other epochs cannot: the fence raises the region epoch, and a promotion resets the membership epoch.
    """
    up = {n: replace(s, fenced_epoch=5) for n, s in fenced(6).items()}
    assert {after.state for _, after in to_unfence(up, EAST, "west", 6, False).values()} == {MEMBER}
    behind = up | {"c": replace(up["c"], fenced_epoch=3)}
    after = {n: (g.state, g.region_epoch) for n, (_, g) in to_unfence(behind, EAST, "west", 6, False).items()}
    assert after == {"a": (MEMBER, 6), "b": (MEMBER, 6), "c": (RECOVERING, 3)}
    others = {n: primary(n, epoch=6, fenced_epoch=5) for n in "ab"}  # unfenced while c was down
    moved = to_unfence(others | {"c": behind["c"]}, EAST, "west", 6, False)
    assert {n: (g.state, g.region_epoch) for n, (_, g) in moved.items()} == {"c": (RECOVERING, 3)}
    moved = to_unfence(others | {"c": up["c"]}, EAST, "west", 6, False)
    assert moved["c"][1].state == MEMBER, "a node that was up to date before the fence must regain its vote"
    marked = replace(up["a"], fenced_from=RECOVERING, fenced_epoch=5, history_before=0)
    # An adoption was interrupted after it had marked only node a.
    rest = {n: replace(up[n], fenced_epoch=1) for n in "bc"}
    moved = to_unfence(rest | {"a": marked}, EAST, "west", 6, False)
    assert {n: g.state for n, (_, g) in moved.items()} == {"a": RECOVERING, "b": MEMBER, "c": MEMBER}


@pytest.mark.parametrize(
    ("peers", "word"),
    [
        ({n: primary(n, "east", 2) for n in NAMES}, True),
        ({**EAST, "c": primary("c", "east", 2)}, True),
        ({n: primary(n, "east", 3, FENCED, fenced_from=MEMBER, fenced_epoch=2) for n in NAMES}, True),
        ({n: primary(n, "east", 1) for n in NAMES}, False),  # east has not noticed west's epoch yet
        # Both regions are fenced.
        ({n: primary(n, "east", 3, FENCED, fenced_from=MEMBER, fenced_epoch=1) for n in NAMES}, False),
        (EAST, False),
    ],
)
def test_unfence_needs_confirmation_if_the_other_region_served_more_recently(
    peers: dict[str, Status], word: bool
) -> None:
    own = {n: replace(s, fenced_epoch=1) for n, s in fenced(3).items()}
    assert len(to_unfence(own, peers, "west", 3, True)) == 3
    if word:
        with pytest.raises(RegionRefused, match=r"epoch 2, .*epoch 1.*--confirm"):
            to_unfence(own, peers, "west", 3, False)
    else:
        assert len(to_unfence(own, peers, "west", 3, False)) == 3


def test_unfence_is_refused_at_an_epoch_at_which_the_other_region_served() -> None:
    """After a split brain at epoch 2, a region unfenced at 2 would fence itself again, even with --confirm."""
    own = {n: replace(s, fenced_epoch=2) for n, s in fenced(2).items()}
    for confirmed in (False, True):
        with pytest.raises(RegionRefused, match=r"epoch 2.*fence --epoch 3, then unfence --epoch 3"):
            to_unfence(own, closed_at(2), "west", 2, confirmed)
    above = {n: replace(s, fenced_epoch=2) for n, s in fenced(3).items()}
    assert len(to_unfence(above, closed_at(2), "west", 3, False)) == 3, "the suggested fix works"
    later = {n: primary(n, "east", 6, FENCED, fenced_from=MEMBER, fenced_epoch=5) for n in NAMES}
    with pytest.raises(RegionRefused, match="fence --epoch 6, then unfence --epoch 6"):
        to_unfence(above, later, "west", 3, True)


AGED = {
    "a": primary("a", heartbeat_ms=99_000),
    "b": primary("b", heartbeat_ms=38_999),
    "c": primary("c", heartbeat_ms=39_000),
}


def test_promotion_accepts_replicas_that_lag_within_the_tombstone_grace() -> None:
    assert set(promote_plan(AGED, {}, frozenset({"b"}), "east", 2, GRACE).mark) == {"a", "c"}
    assert set(promote_plan(AGED, {}, frozenset(), "east", 2, GRACE + 1).mark) == set(NAMES)
    unknown = AGED | {"b": primary("b")}
    assert set(promote_plan(unknown, {}, frozenset(), "east", 2, GRACE).mark) == set(NAMES), "unknown lag is accepted"


def test_unfence_after_a_minority_fence_suggests_the_fix() -> None:
    few = {**WEST, "a": fenced()["a"]}
    with pytest.raises(RegionRefused, match=r"reach b \(at 1\), c \(at 1\): run region fence --epoch 2 again"):
        to_unfence(few, EAST, "west", 2, False)
    with pytest.raises(RegionRefused, match=r"b, c is unreachable: start it$"):
        to_unfence(few | {"b": AWAY, "c": AWAY}, EAST, "west", 2, False)
    assert left_below({**fenced(), "a": WEST["a"], "b": AWAY}, "west", 2) == {"a": 1}


#: West (or its detached replicas) after it fenced itself at the epoch at which it served.
CLOSED = {n: replace(s, fenced_epoch=2) for n, s in fenced(2).items()}


def plan(own: dict[str, Status], peers: dict[str, Status], *without: str, epoch: int = 2) -> object:
    return promote_plan(own, peers, frozenset(without), "east", epoch, GRACE)


def test_an_interrupted_promotion_resumes() -> None:
    first = promote_plan(DETACHED, fenced(), frozenset(), "east", 2, GRACE)
    assert (set(first.mark), first.marked, first.done) == (set(NAMES), {}, False)
    half = {**DETACHED, "a": primary("a", "east", 2, RECOVERING)}
    again = promote_plan(half, fenced(), frozenset(), "east", 2, GRACE)
    assert (set(again.mark), set(again.marked)) == ({"b", "c"}, {"a"})
    late = {**east(2, RECOVERING), "a": primary("a", "east", 2, PROMOTED)}
    assert set(promote_plan(late, fenced(), frozenset(), "east", 2, GRACE).marked) == {"b", "c"}
    assert promote_plan(east(), fenced(), frozenset(), "east", 2, GRACE).done
    healing = {**east(2, MEMBER), "a": primary("a", "east", 2, RECOVERING)}
    done = promote_plan(healing, fenced(), frozenset(), "east", 2, GRACE)
    assert (done.done, done.mark, done.marked) == (True, {}, {}), "a node that is being healed is left alone"
    assert set(promote_plan({**DETACHED, "a": AWAY}, fenced(), frozenset({"a"}), "east", 2, GRACE).mark) == {"b", "c"}


@pytest.mark.parametrize(
    ("own", "peers", "without", "epoch", "fix"),
    [
        (EAST, fenced(), (), 2, "REPLICAOF NO ONE"),
        ({**DETACHED, "a": AWAY}, fenced(), (), 2, "--without a"),
        ({**DETACHED, "a": AWAY}, fenced(), ("a", "b"), 2, "quorum needs 2"),
        (DETACHED, fenced(), (), 1, "use 2"),
        (DETACHED, WEST, (), 1, "use 2"),
        (DETACHED, {n: primary(n, epoch=2) for n in NAMES}, (), 2, "use 3"),
        (DETACHED, fenced(4), (), 3, "use 4"),
        (DETACHED, CLOSED, (), 2, "was active at epoch 2; use 3"),
        (CLOSED, {}, (), 2, "epoch 2 data; use 3"),
        ({n: primary(n, epoch=3, state=FENCED) for n in NAMES}, {}, (), 2, "use 4"),
        ({**DETACHED, "a": primary("a", fault="loading")}, {}, (), 2, "loading"),
        ({**DETACHED, "a": primary("a", guard=None)}, {}, (), 2, "no guard"),
        ({**DETACHED, "a": primary("b")}, {}, (), 2, "replica of b"),
        ({**DETACHED, "a": primary("a", "north")}, {}, (), 2, "north, west"),
        ({**DETACHED, "a": primary("a", "east", 1)}, {}, (), 2, "region unfence"),
        (east(2, FENCED), {}, (), 2, "already used"),
        (AGED, {}, (), 2, "deleted keys.*--without b"),
        # The copied_ms of node b is left over from an earlier promotion.
        (AGED | {"b": replace(AGED["b"], copied_ms=99_000)}, {}, (), 2, "--without b"),
        (AGED | {"a": primary("a", "east", 2, RECOVERING, copied_ms=99_000)}, {}, (), 2, "--without b"),
    ],
)
def test_an_unsafe_promotion_is_refused_with_a_fix(
    own: dict[str, Status], peers: dict[str, Status], without: tuple[str, ...], epoch: int, fix: str
) -> None:
    with pytest.raises(RegionRefused, match=fix):
        plan(own, peers, *without, epoch=epoch)


def test_promotion_may_use_the_epoch_of_the_fence_on_the_old_region() -> None:
    copies = {n: primary(n, epoch=2, state=FENCED) for n in NAMES}
    assert set(promote_plan(copies, fenced(), frozenset(), "east", 2, GRACE).mark) == set(NAMES)


def test_only_replicas_report_a_lag() -> None:
    assert replace(copy("a"), heartbeat_ms=1_000, clock_ms=3_500).lag_seconds == 2.5
    assert replace(copy("a"), heartbeat_ms=3_000, clock_ms=2_000).lag_seconds == 0
    assert replace(copy("a"), heartbeat_ms=3_000, clock_ms=2_000, unchanged_sec=7).lag_seconds == 7, "must ignore skew"
    assert replace(copy("a"), heartbeat_ms=1_000, clock_ms=9_000, unchanged_sec=7).lag_seconds == 8
    assert replace(copy("a"), clock_ms=9_000, unchanged_sec=7).lag_seconds is None
    assert copy("a").lag_seconds is None
    assert replace(primary("a"), heartbeat_ms=1_000, clock_ms=3_500).lag_seconds is None


def test_the_lag_keeps_growing_while_the_link_is_down() -> None:
    down = replace(copy("a"), link="down", guard=None, clock_ms=100_000, link_down_seconds=5)
    assert with_last_heartbeat(down, 90_000).lag_seconds == 10
    assert with_last_heartbeat(down, None).lag_seconds == 65
    assert with_last_heartbeat(replace(down, link_down_seconds=-1), None).lag_seconds is None
    assert with_last_heartbeat(replace(down, heartbeat_ms=99_000), 90_000).lag_seconds == 1
    fast = replace(down, heartbeat_ms=200_000)
    assert with_last_heartbeat(fast, 200_000, 9).lag_seconds == 9
    assert with_last_heartbeat(fast, 199_000, 9).lag_seconds == 0, "a newer heartbeat must reset the lag"
    assert with_last_heartbeat(down, 200_000, 9).lag_seconds == 9
    assert with_last_heartbeat(primary("a", clock_ms=100_000), 90_000).lag_seconds is None


@pytest.mark.parametrize(
    "late",
    [
        copy("b"),
        copy("b", epoch=2),
        replace(copy("b", epoch=3), guard=Guard(FENCED, "west", "b", 3, 1, "inc-b")),
        replace(copy("b", epoch=2), guard=Guard(FENCED, "east", "b", 2, 1, "inc-b")),
        primary("b", epoch=2, state=FENCED),
        AWAY,
    ],
    ids=["as before", "not fenced", "another fence", "the other region's", "no copy any more", "away"],
)
def test_a_replica_has_caught_up_only_when_it_shows_the_same_fence(late: Status) -> None:
    there = {n: replace(copy(n), guard=Guard(FENCED, "west", n, 2, 1, f"inc-{n}")) for n in NAMES}
    assert replicas_behind(there, "west", 2) == []
    assert replicas_behind({**there, "b": late}, "west", 2) == ["b"]


@pytest.mark.parametrize("status", [AWAY, primary("c", state=RECOVERING), primary("c", state=PROMOTED), copy("c")])
def test_automatic_failover_is_armed_only_if_every_node_is_a_member(status: Status) -> None:
    reads = {lease.Step.POLL_OWN: WEST | {"c": status}}  # any other step, such as a write, raises KeyError
    with pytest.raises(RegionRefused, match=r"^c:"):
        drive(lease.arm("west"), reads.__getitem__)


@pytest.mark.parametrize(
    ("own", "peers", "named"),
    [
        ({n: copy(n, "east", 2) for n in NAMES}, east(), "active region"),
        (
            WEST,
            {n: primary(n, "east", 3, FENCED, fenced_from=MEMBER, fenced_epoch=2) for n in NAMES},
            "holdfast health",
        ),
    ],
    ids=["standby", "outdated"],
)
def test_only_the_region_that_served_last_can_reset_the_witness(own: Statuses, peers: Statuses, named: str) -> None:
    claim = lease.Record(lease.CLAIMED, "east", 1, 2)
    reads = {lease.Step.POLL_OWN: own, lease.Step.POLL_PEERS: peers, lease.Step.READ_WITNESS: claim}
    with pytest.raises(RegionRefused, match=named):
        drive(lease.disarm("west", confirmed=True), reads.__getitem__)


@pytest.mark.parametrize("third", [AWAY, primary("c", epoch=2, state=FENCED, switchover="2:committed")])
def test_a_switchover_is_not_cancelled_if_a_concurrent_commit_may_have_won(third: Status) -> None:
    def voted(node: str, vote: str) -> Status:
        return primary(node, epoch=2, state=FENCED, fenced_from=MEMBER, fenced_epoch=1, switchover=f"2:{vote}")

    offered = {n: voted(n, switchover.OFFERED) for n in NAMES}
    split = {"a": voted("a", switchover.CANCELLED), "b": voted("b", switchover.COMMITTED)}
    with pytest.raises(RegionRefused, match="dr_failover"):
        drive(switchover.cancel(offered, EAST, "west"), lambda _: split | {"c": third})
    drive(switchover.cancel(offered, EAST, "west"), lambda _: split | {"c": voted("c", switchover.CANCELLED)})


@pytest.mark.parametrize("option", ["--epoch=0", "--epoch=-1", f"--epoch={1 << 31}", "--wait-for-replicas=0"])
def test_a_number_out_of_range_is_a_usage_error(option: str, capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit) as ended:
        cli.arguments_parser().parse_args(["region", "fence", "--epoch=2", "--reason=test", option])
    assert ended.value.code == 2
    assert option.partition("=")[0] in capsys.readouterr().err.splitlines()[-1]
