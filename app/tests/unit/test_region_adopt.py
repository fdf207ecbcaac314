"""Which nodes may be adopted (put back in service) after a point-in-time restore of a region (region/adoption.py)."""

from __future__ import annotations

from dataclasses import replace

import pytest

from holdfast.nodes.guard import FENCED, LEFT, MEMBER, PROMOTED, RECOVERING
from holdfast.nodes.status import Status
from holdfast.region.adoption import RestoreTarget, adopt_plan
from holdfast.region.compare import ActiveRegion, Entry, classify
from holdfast.region.compare import plan as compare_plan
from holdfast.region.promotion import Promotion, promote_plan
from holdfast.region.serving import RegionRefused
from holdfast.versions import VALUE

from app.tests.unit.restored_statuses import GRACE, NAMES, T, node, restored


def adopted(name: str, state: str, epoch: int = 3) -> Status:
    return node(name, state, epoch, history=epoch, history_before=0 if state == RECOVERING else None)


ALL = {n: restored(n) for n in NAMES}
REPLICAS = {n: replace(node(n, FENCED, 2), role="replica") for n in NAMES}


def plan(own: dict[str, Status], *without: str, epoch: int = 3, peers: dict[str, Status] | None = None) -> Promotion:
    return adopt_plan(
        own, REPLICAS if peers is None else peers, frozenset(without), "east", epoch, RestoreTarget(T), GRACE
    )


def test_adoption_includes_all_restored_nodes_and_resumes_after_an_interruption() -> None:
    assert (set(plan(ALL).mark), plan(ALL).done) == (set(NAMES), False)
    half = plan(ALL | {"a": adopted("a", RECOVERING)})
    assert (set(half.mark), set(half.marked)) == ({"b", "c"}, {"a"})
    late = plan({"a": adopted("a", PROMOTED), **{n: adopted(n, RECOVERING) for n in "bc"}})
    assert (late.mark, set(late.marked), set(late.promoted)) == ({}, {"b", "c"}, {"a"})
    assert plan({n: adopted(n, PROMOTED) for n in NAMES}).done
    assert plan({n: adopted(n, MEMBER) for n in NAMES}).done


def test_a_node_fenced_after_its_restore_is_adopted() -> None:
    """The fence was repeated after an interruption."""
    assert set(plan(ALL | {"a": node("a", FENCED, 2, restored_to=T)}).mark) == set(NAMES)


def test_a_restored_replica_is_adopted() -> None:
    """At the restore point, these nodes were replicas of the other region."""
    assert set(plan({n: restored(n, region="west") for n in NAMES}).mark) == set(NAMES)


@pytest.mark.parametrize(
    ("status", "reason"),
    [
        (node("c", MEMBER), r"c was not restored \(member at epoch 1\)"),
        (node("c", RECOVERING), r"c was not restored \(recovering at epoch 1\)"),
        (node("c", MEMBER, restored_to=T), r"c was not restored \(member at epoch 1\)"),
        (node("c", FENCED, 2), r"c was not restored \(fenced at epoch 2\)"),
        (restored("c", restored_to="2026-05-01T10:14:58Z"), "c was restored to 2026-05-01T10:14:58Z"),
        (restored("b"), "data of b"),
        (replace(restored("c"), guard=None), "c has no guard"),
        (Status(False, "connect"), "c: unreachable"),
        (replace(restored("c"), role="replica"), "c: .*REPLICAOF NO ONE"),
        (restored("c", fault="loading"), "c: loading"),
    ],
)
def test_an_unrestored_or_unhealthy_node_is_refused_with_a_fix(status: Status, reason: str) -> None:
    with pytest.raises(RegionRefused, match=reason) as refused:
        plan(ALL | {"c": status})
    assert "--without c" in str(refused.value) or "first" in str(refused.value)
    assert set(plan(ALL | {"c": status}, "c").mark) == {"a", "b"}
    with pytest.raises(RegionRefused, match="quorum needs 2"):
        plan(ALL, "a", "b")


def test_adoption_requires_an_epoch_above_every_guard() -> None:
    for own, peers, wanted in (
        (ALL | {"c": node("c", MEMBER, 3)}, {}, 4),
        (ALL | {"c": node("c", FENCED, 3)}, {}, 4),
        (ALL, {"a": replace(node("a", FENCED, 5), role="replica")}, 6),
        (ALL, {"a": node("a", FENCED, 3, "west")}, 4),
    ):
        with pytest.raises(RegionRefused, match=f"use {wanted} or higher"):
            plan(own, "c", epoch=3, peers=peers)
        assert set(plan(own, "c", epoch=wanted, peers=peers).mark) == {"a", "b"}
    replicas = {n: replace(adopted(n, PROMOTED), role="replica") for n in NAMES}
    assert plan({n: adopted(n, PROMOTED) for n in NAMES}, peers=replicas).done, "replicas must not block the adoption"


@pytest.mark.parametrize("state", [FENCED, LEFT])
def test_an_adoption_does_not_resume_at_an_epoch_at_which_a_node_was_fenced_or_removed(state: str) -> None:
    with pytest.raises(RegionRefused, match="use 4 or higher"):
        plan(ALL | {"c": adopted("c", state)})


def test_unrestored_members_at_the_target_epoch_do_not_count_as_adopted() -> None:
    with pytest.raises(RegionRefused, match="use 4 or higher"):
        plan({n: node(n, MEMBER, 3) for n in NAMES})


def test_adoption_is_refused_while_the_other_region_is_active() -> None:
    with pytest.raises(RegionRefused, match="active at region epoch 2"):
        plan(ALL, peers={n: node(n, MEMBER, 2, "west") for n in NAMES})


AWAY = Status(False, "connect")
OLD = {n: node(n, FENCED, 2, "west", fenced_from=MEMBER, fenced_epoch=1) for n in NAMES}  # fenced by a failover


@pytest.mark.parametrize(
    ("peers", "seen"),
    [
        ({}, True),  # there is no other region
        (REPLICAS, True),
        (
            {n: replace(s, guard=None, reason="masterdown") for n, s in REPLICAS.items()},
            True,
        ),  # the replicas report masterdown because their primaries were stopped
        (REPLICAS | {"a": AWAY}, True),
        (REPLICAS | {"a": AWAY, "b": AWAY}, False),
        (dict.fromkeys(NAMES, AWAY), False),
        (OLD, True),
        ({n: Status(True) for n in NAMES}, True),  # the standby's nodes are empty
        ({n: Status(True, "noauth") for n in NAMES}, False),
        ({n: replace(s, role="primary") for n, s in REPLICAS.items()}, False),  # detached, so about to be promoted
        ({n: node(n, RECOVERING, 2, "west") for n in NAMES}, False),  # a promotion is under way
        ({n: replace(s, fenced_epoch=2) for n, s in OLD.items()}, False),  # the other region served more recently
        ({n: replace(s, fenced_epoch=2, fenced_from=RECOVERING) for n, s in OLD.items()}, True),
    ],
)
def test_adoption_needs_proof_or_confirmation_that_the_standby_was_not_promoted(
    peers: dict[str, Status], seen: bool
) -> None:
    target = RestoreTarget(T)
    if not seen:
        with pytest.raises(RegionRefused, match=r"not promoted while this one was fenced.*-e accept_unseen=east"):
            plan(ALL, peers=peers)
    sure = adopt_plan(ALL, peers, frozenset(), "east", 3, target, GRACE, confirmed=not seen)
    assert set(sure.mark) == set(NAMES)


def test_a_resumed_adoption_checks_the_standby_again() -> None:
    marked = {n: adopted(n, RECOVERING) for n in NAMES}
    promoted_and_fenced = {n: replace(s, fenced_epoch=2) for n, s in OLD.items()}
    assert set(plan(marked, peers=OLD).marked) == set(NAMES)
    for own, peers, epoch in (
        (marked, dict.fromkeys(NAMES, AWAY), 3),
        (marked | {"a": adopted("a", PROMOTED)}, dict.fromkeys(NAMES, AWAY), 3),
        ({n: replace(s, restored_to=T) for n, s in marked.items()}, promoted_and_fenced, 4),
    ):
        with pytest.raises(RegionRefused, match="not promoted while this one was fenced"):
            plan(own, peers=peers, epoch=epoch)
    assert plan({n: adopted(n, PROMOTED) for n in NAMES}, peers=dict.fromkeys(NAMES, AWAY)).done


def test_a_node_whose_data_ends_long_before_the_others_is_refused() -> None:
    aged = {n: restored(n, heartbeat_ms=100_000) for n in "ab"} | {"c": restored("c", heartbeat_ms=30_000)}
    with pytest.raises(RegionRefused, match="c: 70 s behind"):
        plan(aged)


def test_undo_adopts_only_nodes_fenced_at_the_given_epoch() -> None:
    kept = {"a": node("a", FENCED, 2), "b": node("b", RECOVERING, 2, fenced_from=MEMBER), "c": node("c", FENCED, 2)}
    target = RestoreTarget(fenced_at=2)
    assert set(adopt_plan(kept, {}, frozenset(), "east", 5, target, GRACE).mark) == set(NAMES)
    for wrong in (node("c", FENCED, 4), restored("c", fenced_from=MEMBER), node("c", RECOVERING, 2), node("c", MEMBER)):
        with pytest.raises(RegionRefused, match="not fenced at 2"):
            adopt_plan(kept | {"c": wrong}, {}, frozenset(), "east", 5, target, GRACE)


def test_a_node_that_missed_an_earlier_restore_is_refused() -> None:
    """Node c was down during the earlier restore, came back without being wiped, and was still backed up."""
    twice = {n: restored(n, epoch=5, history=3) for n in NAMES}
    assert set(plan(twice, epoch=7).mark) == set(NAMES)
    for stale in (restored("c"), node("c", FENCED, 6, restored_to=T, fenced_epoch=1, fenced_from=RECOVERING)):
        with pytest.raises(RegionRefused, match=r"c: .* restore \(region epoch 3\).*--without c"):
            plan(twice | {"c": stale}, epoch=7)
        assert set(plan(twice | {"c": stale}, "c", epoch=7).mark) == {"a", "b"}
    healed = restored("c", epoch=5)
    assert set(plan(twice | {"c": healed}, epoch=7).mark) == set(NAMES), "a node repaired after the restore is accepted"


def test_an_interrupted_adoption_can_be_repeated_at_a_higher_epoch() -> None:
    """The epoch that the interrupted adoption recorded must neither count as a restore nor hide an earlier restore."""
    marked = node("a", FENCED, 4, restored_to=T, history=3, history_before=0, fenced_epoch=3, fenced_from=RECOVERING)
    assert set(plan(ALL | {"a": marked}, epoch=5).mark) == set(NAMES)
    with pytest.raises(RegionRefused, match=r"b, c: .* restore \(region epoch 2\)"):
        plan(ALL | {"a": replace(marked, history_before=2)}, epoch=5)


def test_a_late_node_cannot_join_an_adopted_region() -> None:
    """The region has already served reads without the late node's data."""
    for state in (MEMBER, PROMOTED):
        serving = {n: adopted(n, state) for n in NAMES}
        for late, reason in (
            (restored("c"), r"c \(recovering at 1\) .* region epoch 3.*--without c"),
            (node("c", FENCED, 2), r"c \(fenced at 2\) .* cannot join.*--without c"),
            (Status(False, "connect"), "c: unreachable.*--without c"),
            (Status(True), "c: no guard"),
        ):
            with pytest.raises(RegionRefused, match=reason):
                plan(serving | {"c": late})
            assert plan(serving | {"c": late}, "c").done


def test_undo_refuses_a_node_that_was_stale_before_the_fence() -> None:
    kept = {n: node(n, FENCED, 8, fenced_from=MEMBER, fenced_epoch=7) for n in NAMES}
    target = RestoreTarget(fenced_at=8)
    assert set(adopt_plan(kept, {}, frozenset(), "east", 11, target, GRACE).mark) == set(NAMES)
    for state in (FENCED, RECOVERING):  # `holdfast backup mark` turns fenced into recovering
        stale = node("c", state, 8, fenced_from=MEMBER, fenced_epoch=5)
        with pytest.raises(RegionRefused, match=r"c: .* epoch 5, .* 7;.*--without c"):
            adopt_plan(kept | {"c": stale}, {}, frozenset(), "east", 11, target, GRACE)
        assert set(adopt_plan(kept | {"c": stale}, {}, frozenset("c"), "east", 11, target, GRACE).mark) == {"a", "b"}


def test_promotion_refuses_a_replica_from_before_a_restore() -> None:
    replicas = {n: node(n, MEMBER, 3, history=3) for n in NAMES}
    healed = replicas | {"b": node("b", MEMBER, 3)}  # wiped and repaired, so it has no record of the restore
    assert set(promote_plan(healed, {}, frozenset(), "west", 4, GRACE).mark) == set(NAMES)
    for stale in (node("c", MEMBER, 1), node("c", FENCED, 2), node("c", FENCED, 4, fenced_epoch=1)):
        with pytest.raises(RegionRefused, match=r"c: .* restore \(region epoch 3\)"):
            promote_plan(replicas | {"c": stale}, {}, frozenset(), "west", 5, GRACE)
        assert set(promote_plan(replicas | {"c": stale}, {}, frozenset("c"), "west", 5, GRACE).mark) == {"a", "b"}
    before = {n: node(n, FENCED, 4, fenced_epoch=3, history=3) for n in "ab"} | {"c": node("c", MEMBER, 3, history=3)}
    assert set(promote_plan(before, {}, frozenset(), "west", 5, GRACE).mark) == set(NAMES), "c only missed the fence"


def test_promotion_refuses_a_mix_of_restored_and_unrestored_replicas() -> None:
    now = {n: node(n, FENCED, 2, fenced_epoch=1, fenced_from=MEMBER) for n in NAMES}

    def promoted(replicas: dict[str, Status], *without: str) -> set[str]:
        return set(promote_plan(replicas, {}, frozenset(without), "west", 3, GRACE).mark)

    assert promoted(now) == promoted(ALL) == set(NAMES)
    for mixed, few in ((now | {"a": ALL["a"]}, "a"), (ALL | {"c": now["c"]}, "c")):
        with pytest.raises(RegionRefused, match=rf"middle of a restore.*to {T}.*--without {few}"):
            promoted(mixed)
        assert promoted(mixed, few) == {*NAMES} - {few}
    half = now | {"a": node("a", RECOVERING, 3, "west", restored_to=T)}  # an interrupted promotion
    with pytest.raises(RegionRefused, match="--without a"):
        promoted(half)
    late = {n: node(n, RECOVERING, 3, "west", restored_to=T) for n in "bc"} | {"a": node("a", PROMOTED, 3, "west")}
    assert set(promote_plan(late, {}, frozenset(), "west", 3, GRACE).marked) == {"b", "c"}


def test_unreplicated_writes_are_classified_as_undone_after_a_restore() -> None:
    old = {n: node(n, FENCED, 2, fenced_from=MEMBER, fenced_epoch=1) for n in NAMES}
    serving = {n: node(n, MEMBER, 4, "west", history=4) for n in NAMES}
    assert compare_plan(old, serving, "east", frozenset(), frozenset()).serving.restored
    earlier = {n: node(n, MEMBER, 4, "west", history=1) for n in NAMES}
    assert not compare_plan(old, earlier, "east", frozenset(), frozenset()).serving.restored
    mine = {n: Entry(f"00000001.{9:016x}.{'1' * 28}", VALUE) for n in NAMES}
    theirs = {n: Entry(f"00000004.{9:016x}.{'1' * 28}", VALUE) for n in NAMES}
    for there, otherwise in (({}, "safe"), (theirs, "conflict")):
        since = ActiveRegion("west", 4, NAMES, {}, 4, {"cp": "", "ap": ""})
        assert classify("cp", mine, there, since).verdict == otherwise
        undone = classify("cp", mine, there, replace(since, restored=True))
        assert (undone.verdict, undone.lost) == ("undone", True)
    same = classify("cp", mine, mine, ActiveRegion("west", 4, NAMES, {}, 4, {"cp": "", "ap": ""}, restored=True))
    assert same.verdict == "same"


def test_adoption_compares_data_ages_by_adopted_ms_not_copied_ms() -> None:
    """``copied_ms`` is from an earlier promotion, and must be ignored."""
    begun = {n: adopted(n, RECOVERING) for n in NAMES}
    old = begun | {"a": replace(begun["a"], copied_ms=1), "b": replace(begun["b"], copied_ms=100_000)}
    assert set(plan(old).marked) == set(NAMES)
    late = begun | {"a": replace(begun["a"], adopted_ms=1), "b": replace(begun["b"], adopted_ms=100_000)}
    with pytest.raises(RegionRefused, match="a: 100 s behind"):
        plan(late)
