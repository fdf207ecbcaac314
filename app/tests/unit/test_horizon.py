"""The collection horizon: the time up to which expired keys may be garbage-collected early.

Covers wrong clocks and other states that tests/simulation does not reach.
"""

from dataclasses import replace

import pytest

from holdfast import moments
from holdfast.nodes.guard import MEMBER, PROMOTED, RECOVERING
from holdfast.nodes.horizon import LEASE_SUFFIX, Blocked, Blocker, Checkpoint, Progress, advance, checkpoint
from holdfast.region import status_json
from holdfast.region.adoption import NEWEST, RestoreTarget, adopt_plan
from holdfast.region.promotion import UnfitNodes, promote_plan

from app.tests.unit.restored_statuses import GRACE, NAMES, T, node, restored

NOW = 10_000_000


def taken(primary=None, replica=None):
    """Take a checkpoint of a healthy region, after overriding fields of node b and of its replica."""
    replicas = {n: node(n, MEMBER, role="replica", heartbeat_ms=NOW) for n in NAMES}
    nodes = {n: Progress(replicas[n].guard, NOW, f"zone-1{LEASE_SUFFIX}", "f" * 16, 0) for n in NAMES}
    nodes["b"], replicas["b"] = replace(nodes["b"], **primary or {}), replace(replicas["b"], **replica or {})
    return checkpoint(NAMES, nodes, replicas)


@pytest.mark.parametrize(
    ("primary", "replica", "blocker"),
    [
        ({"guard": node("b", PROMOTED).guard}, {}, Blocker.NODE),
        ({"replicator": "zone-0123456789abcdef"}, {}, Blocker.REPLICATOR),
        ({"replicator": ""}, {}, Blocker.REPLICATOR),
        ({}, {"role": "primary"}, Blocker.STANDBY),
        ({}, {"guard": node("b", RECOVERING).guard}, Blocker.STANDBY),
        ({}, {"heartbeat_ms": None}, Blocker.STANDBY),
        ({}, {"heartbeat_ms": NOW - 61_000}, Blocker.STANDBY),
        ({"clock_ms": NOW - 61_000}, {}, Blocker.STANDBY),
    ],
)
def test_an_unhealthy_node_replicator_or_standby_blocks_a_checkpoint(primary, replica, blocker):
    with pytest.raises(Blocked) as blocked:
        taken(primary, replica)
    assert blocked.value.blocker is blocker


def test_a_checkpoint_is_bounded_by_the_slowest_replica():
    assert taken({"ap_lag_ms": 7}, {"heartbeat_ms": NOW - 20}) == (1, NOW, NOW - 20, f"{NOW - 27:012x}0000")
    assert taken({"ap_lag_ms": None}) == (1, NOW, NOW, "")
    assert taken({"hlc": f"{5:016x}"}).ap_hlc == f"{5:016x}"


@pytest.mark.parametrize(
    ("now", "cp_ms"),
    [((1, 200, 200), 90), ((1, 199, 199), 0), ((1, 9000, 199), 0), ((2, 200, 200), 0), ((1, 50, 50), 0)],
    ids=["aged", "young", "one fast clock", "new region epoch", "clocks stepped back"],
)
def test_a_checkpoint_becomes_the_horizon_after_the_grace_on_the_slowest_clock_in_the_same_epoch(now, cp_ms):
    assert advance([Checkpoint(1, 100, 90)], Checkpoint(*now), 100)[0].cp_ms == cp_ms


def test_checkpoints_do_not_pile_up_under_a_fast_clock():
    kept = []
    for ms in range(200):
        _, kept = advance(kept, Checkpoint(1, NOW + ms, ms), 30)
    assert len(kept) < 100


def test_promotion_and_its_preflight_refuse_a_copy_from_before_the_horizon():
    def plan(heartbeat_ms):
        own = {n: node(n, MEMBER, heartbeat_ms=NOW, horizon_ms=NOW - 5000) for n in NAMES}
        own["c"] = node("c", RECOVERING, heartbeat_ms=heartbeat_ms)
        printed = {n: status_json.load(n, status_json.dump(status)) for n, status in own.items()}
        return promote_plan(printed, {}, frozenset(), "west", 2, GRACE)

    assert set(plan(NOW - 5000).mark) == set(NAMES)
    with pytest.raises(UnfitNodes) as unfit:
        plan(NOW - 5001)
    assert unfit.value.nodes == {"c"}


def test_adoption_refuses_a_backup_from_before_the_horizon():
    horizon = moments.parse(T) - 1800
    own = {n: restored(n, horizon_ms=horizon * 1000) for n in NAMES}
    own |= {
        "b": restored("b", restored_to=moments.format_time(horizon)),
        "c": restored("c", restored_to=moments.format_time(horizon - 1)),
    }
    with pytest.raises(UnfitNodes) as unfit:
        adopt_plan(own, {}, frozenset(), "east", 3, RestoreTarget(NEWEST), GRACE)
    assert set(adopt_plan(own, {}, unfit.value.nodes, "east", 3, RestoreTarget(NEWEST), GRACE).mark) == {"a", "b"}


def test_adoption_refuses_a_recent_backup_of_old_data():
    """At the restore point, c had been restored from an older backup and was not yet repaired."""

    def plan(*minutes_old):
        now = moments.parse(T) * 1000
        beats = {n: now - age * 60_000 for n, age in zip(NAMES, minutes_old, strict=True)}
        own = {n: restored(n, heartbeat_ms=beats[n], horizon_ms=0 if n == "c" else now - 1_800_000) for n in NAMES}
        return adopt_plan(own, {}, frozenset(), "east", 3, RestoreTarget(T), 86_400)

    assert set(plan(121, 121, 120).mark) == set(NAMES)  # heartbeats stop when the standby is removed
    with pytest.raises(UnfitNodes) as unfit:
        plan(0, 0, 120)
    assert unfit.value.nodes == {"c"}
