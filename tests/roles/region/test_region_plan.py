"""The failover plan derived from `holdfast region status`: the new epoch, the replication lag and the refusals."""

import itertools
import re
from datetime import UTC, datetime, timedelta

import pytest
from holdfast_ops.region import plan as region

NOW, DAY = datetime.now(UTC), 86_400.0


def replica(lag=0.4, **more):
    return {
        "heartbeat": None if lag is None else (NOW - timedelta(seconds=lag)).isoformat(),
        "reachable": True,
        "role": "replica",
        "link": "up",
        "state": "member",
        "region": "east",
        "region_epoch": 3,
        "keys": 7,
        "lag_seconds": lag,
        "primary_offset": 900,
    } | more


def primary(of="east", epoch=3, state="member", **more):
    common = {"reachable": True, "role": "primary", "link": "-", "keys": 7, "offset": 1000}
    return common | {"state": state, "region": of, "region_epoch": epoch} | more


def status(nodes=None, peers=None, epoch=3):
    names = [f"db_g{number}" for number in range(1, len(nodes or "123") + 1)]
    return {
        "region": "west",
        "epoch": epoch,
        "nodes": dict(zip(names, nodes or [replica()] * 3, strict=True)),
        "peers": dict(zip(names, peers or [primary()] * len(names), strict=True)),
    }


UNREACHABLE = {"reachable": False, "reason": "timeout"}


def plan(given, **options):
    return region.region_plan(given, "east", 300, **options)


def test_a_healthy_standby_takes_over_at_the_next_epoch():
    result = plan(status())
    assert (result["epoch"], result["lag_seconds"], result["refusals"]) == (4, 0.4, [])
    assert result["behind"][0] == "db_g1: replica, link up, 7 keys, 0.4 s behind, 100 bytes behind"


def test_an_unreachable_active_region_does_not_block_the_failover():
    result = plan(status([replica(12.0, link="down")] * 3, [UNREACHABLE] * 3))
    assert result["refusals"] == [] and result["lag_seconds"] == 12.0
    assert "bytes behind unknown" in result["behind"][0]


def advice(result):
    """The arguments that the refusals suggest."""
    suggested = dict(re.findall(r"-e (without|accept_data_loss)=(\S+)", " ".join(result["refusals"])))
    return {name: value.split(",") if name == "without" else float(value) for name, value in suggested.items()}


@pytest.mark.parametrize(
    ("options", "refused"), [({}, True), ({"accept_data_loss": 400}, True), ({"accept_data_loss": 600}, False)]
)
def test_lag_beyond_the_rpo_needs_a_large_enough_accept_data_loss(options, refused):
    assert bool(plan(status([replica(), replica(500.0), replica(900.0)]), **options)["refusals"]) is refused


def test_one_dead_primary_does_not_block_a_failover_but_its_ap_data_loss_is_shown():
    result = plan(status([replica(), replica(333.0, link="down"), replica(0.6)], [primary(), UNREACHABLE, primary()]))
    assert (result["refusals"], result["lag_seconds"]) == ([], 0.6)
    assert "0.6 s" in result["loss"][0] and "333.0 s" in result["loss"][1] and "db_g2" in result["loss"][1]


@pytest.mark.parametrize("count", [1, 2, 3, 4, 5])
def test_the_reported_lag_is_the_age_of_the_oldest_quorum_write_that_could_be_lost(count):
    """Checked by brute force.

    A write survives if a node in its quorum has a usable replica that is newer than the write.
    """
    kinds = {"good": {}, "without": {}, "repairing": {"state": "recovering"}}
    for chosen in itertools.product(kinds, repeat=count):
        without = [f"db_g{number}" for number, kind in enumerate(chosen, 1) if kind == "without"]
        if count - len(without) <= count // 2:
            continue
        lags = [float(7 * number % 11) for number in range(count)]
        held = [lag if kind == "good" else float("inf") for lag, kind in zip(lags, chosen, strict=True)]
        oldest = max(min(majority) for majority in itertools.combinations(held, count // 2 + 1))
        result = plan(
            status([replica(lag, **kinds[kind]) for lag, kind in zip(lags, chosen, strict=True)]), without=without
        )
        assert result["lag_seconds"] == (None if oldest == float("inf") else oldest), chosen
        assert bool(result["refusals"]) == (oldest == float("inf")), chosen


STALE = replica(2 * DAY, link="down")


@pytest.mark.parametrize(
    ("nodes", "given", "without", "accepts_loss"),
    [
        ([replica(), STALE, replica()], [], ["db_g2"], False),
        ([replica(), replica(DAY - 60), replica()], [], ["db_g2"], False),
        ([replica(), UNREACHABLE, replica()], [], ["db_g2"], False),
        ([replica(), replica(None, link="down"), replica()], [], ["db_g2"], False),
        ([replica(), replica(problem="loading"), replica()], [], ["db_g2"], False),
        ([replica(), replica(region=None, region_epoch=None, state=None), replica()], [], ["db_g2"], False),
        ([replica(history=3), replica(region_epoch=1), replica(history=3)], [], ["db_g2"], False),
        ([replica(), replica(state="recovering", restored_to="2026-05-01T10:14:59Z"), replica()], [], ["db_g2"], False),
        ([replica(), STALE, replica(500.0)], [], ["db_g2"], True),
        ([replica(), STALE, replica(state="recovering")], [], ["db_g2"], True),
        ([replica(), STALE, replica(), UNREACHABLE, replica()], [], ["db_g2", "db_g4"], False),
        ([replica(), STALE, replica(), UNREACHABLE, replica()], ["db_g4"], ["db_g2", "db_g4"], False),
        ([STALE] * 3, [], None, True),
    ],
    ids=[
        "stale",
        "stale by the time it is confirmed",
        "down",
        "never synchronized",
        "loading",
        "no guard",
        "from before a restore",
        "half-finished restore",
        "stale, and another beyond the RPO",
        "stale, and another under repair",
        "two of five",
        "one of five given up already",
        "region down for days",
    ],
)
def test_the_suggested_arguments_resolve_the_refusal(nodes, given, without, accepts_loss):
    suggested = advice(plan(status(nodes), without=given))
    assert (suggested.get("without"), "accept_data_loss" in suggested) == (without, accepts_loss)
    assert plan(status(nodes), **suggested)["refusals"] == []


@pytest.mark.parametrize(
    ("nodes", "options"),
    [
        ([replica(), STALE, STALE], {}),
        ([replica(), STALE, UNREACHABLE], {}),
        ([replica()] * 3, {"without": ["db_g1", "db_g2"]}),
        ([replica(), replica(node="db_g3"), replica(node="db_g2")], {}),
        ([replica(recorded_nodes=["db_g1", "db_g2", "db_g3", "db_g4", "db_g5"])] * 3, {}),
        ([replica(), UNREACHABLE, replica()], {"planned": True}),
    ],
    ids=["two stale", "stale and down", "no majority", "crossed replicas", "other nodes recorded", "planned"],
)
def test_no_argument_is_suggested_if_none_would_help(nodes, options):
    result = plan(status(nodes), accept_data_loss=9 * DAY, **options)
    assert result["refusals"] and advice(result) == {}


@pytest.mark.parametrize(
    ("nodes", "peers", "expected"),
    [
        ([primary("west", 3)] * 3, [primary("east", 3)] * 3, "both regions claim"),
        ([primary("west", 4)] * 3, [UNREACHABLE] * 3, "already active"),
        ([primary("west", 4)] * 3, [primary("east", 3)] * 3, "already active"),
    ],
)
def test_a_failover_to_an_already_active_region_is_refused(nodes, peers, expected):
    result = plan(status(nodes, peers))
    assert len(result["refusals"]) >= 1 and any(expected in line for line in result["refusals"])


def test_an_excluded_node_may_be_unreachable():
    assert plan(status([replica(), UNREACHABLE, replica()]), without=["db_g2"])["refusals"] == []


def test_a_switchover_needs_every_replication_link():
    assert plan(status([replica(), replica(link="down"), replica()]))["refusals"] == []
    assert (
        "db_g2 in west is not replicating"
        in plan(status([replica(), replica(link="down"), replica()]), planned=True)["refusals"][0]
    )


@pytest.mark.parametrize(
    ("nodes", "peers"),
    [
        ([replica()] * 3, [primary("east", 4, "fenced")] * 3),
        ([primary("west", 4, "recovering"), replica(), replica()], [UNREACHABLE] * 3),
    ],
)
def test_an_interrupted_failover_resumes_at_its_own_epoch(nodes, peers):
    result = plan(status(nodes, peers, epoch=4))
    assert result["epoch"] == 4 and result["refusals"] == []


def test_a_switchover_needs_the_source_region_to_be_the_only_active_one():
    serving = status([primary("west", 4)] * 3, [primary("east", 4, "fenced")] * 3)
    assert region.region_serves(serving, "east") == []
    assert "east is already active" in region.region_serves(status(), "east")[0]
    assert "no quorum" in region.region_serves(status(peers=[UNREACHABLE] * 3), "east")[0]
    assert "both regions claim" in region.region_serves(status([primary("west")] * 3), "east")[0]


@pytest.mark.parametrize(
    ("nodes", "peers"),
    [
        ([primary("west", 4, "fenced")] * 3, [replica(region="west", region_epoch=4, state="fenced")] * 3),
        (
            [primary("west", 4, "fenced")] * 3,
            [primary("east", 4, "recovering"), replica(region="west"), replica(region="west")],
        ),
    ],
)
def test_an_interrupted_switchover_can_be_resumed(nodes, peers):
    assert region.region_serves(status(nodes, peers, epoch=4), "east") == []


def test_a_partial_promotion_resumes_at_its_own_epoch():
    nodes = [primary("west", 4, "promoted"), primary("west", 4, "recovering"), primary("east", 3)]
    assert plan(status(nodes, [UNREACHABLE] * 3, epoch=4))["epoch"] == 4


@pytest.mark.parametrize("third", [primary("west", 4, "recovering"), primary("west", 4, "promoted"), UNREACHABLE])
def test_an_unfinished_promotion_is_repeated_at_the_same_epoch(third):
    """The region accepts writes but cannot read older keys: it waits for a node that was missed or excluded."""
    without = ["db_g3"] if third is UNREACHABLE else []
    for peers in ([UNREACHABLE] * 3, [primary("east", 3)] * 3, [primary("east", 4, "fenced")] * 3):
        result = plan(status([primary("west", 4, "promoted")] * 2 + [third], peers, epoch=4), without=without)
        assert (result["epoch"], result["refusals"]) == (4, [])


@pytest.mark.parametrize(
    "nodes",
    [
        [primary("west", 4), primary("west", 4, "promoted"), primary("west", 4, "promoted")],
        [primary("west", 4, "promoted", history=4)] * 3,
    ],
)
def test_a_settling_promotion_or_a_restored_region_counts_as_already_active(nodes):
    assert "already active" in plan(status(nodes, [UNREACHABLE] * 3, epoch=4))["refusals"][0]


def test_the_epoch_of_a_fence_lifted_on_a_majority_is_not_reused():
    left = [primary("east", 5), primary("east", 5), primary("east", 5, "fenced")]
    assert plan(status(peers=left, epoch=5))["epoch"] == 6


@pytest.mark.parametrize(
    "peers",
    [
        [UNREACHABLE] * 3,
        [primary(), primary(state="recovering"), UNREACHABLE],
        [UNREACHABLE, primary(state="recovering"), UNREACHABLE],
    ],
)
def test_a_node_under_repair_is_not_mistaken_for_an_interrupted_promotion(peers):
    """Otherwise the plan would reuse the old region's epoch, which promotion refuses."""
    healed = replica(state="recovering")
    for nodes in (
        [replica(), healed, replica()],
        [healed, replica(None, link="down", region=None, state=None), UNREACHABLE],
    ):
        result = plan(status(nodes, peers), without=["db_g2", "db_g3"])
        assert result["epoch"] > 3, result


def test_a_returned_region_fenced_at_a_higher_epoch_is_not_an_interrupted_failover():
    result = plan(status([primary("west", 5, "fenced")] * 3, [primary("east", 3)] * 3, epoch=5))
    assert "run dr_follow -i INVENTORY -e to=west" in result["refusals"][0]


FENCED_REPLICA = replica(400.0, state="fenced", region_epoch=4, link="down")


def test_a_replicated_fence_means_zero_lag_while_the_primaries_are_still_fenced():
    result = plan(status([FENCED_REPLICA] * 3, [primary(epoch=4, state="fenced")] * 3, epoch=4))
    assert (result["epoch"], result["lag_seconds"], result["refusals"]) == (4, 0.0, [])


@pytest.mark.parametrize(
    ("peers", "epoch"),
    [
        ([UNREACHABLE] * 3, 14),  # the fence may have been lifted after the links broke
        ([primary(epoch=4, state="fenced"), primary(epoch=4), UNREACHABLE], 5),
        ([primary(epoch=4, state="fenced"), primary(epoch=4), primary(epoch=4)], 5),
        ([FENCED_REPLICA | {"region": "west", "role": "primary"}] * 3, 14),
    ],
)
def test_a_fence_seen_only_on_replicas_does_not_prove_zero_lag(peers, epoch):
    result = plan(status([FENCED_REPLICA] * 3, peers, epoch=4))
    assert (result["epoch"], result["lag_seconds"]) == (epoch, 400.0)
    assert "unless east was unfenced" in result["refusals"][0]


def test_the_epoch_skips_ahead_if_the_old_region_has_no_reachable_quorum():
    assert plan(status(peers=[UNREACHABLE] * 3))["epoch"] == 13
    assert plan(status(peers=[UNREACHABLE, UNREACHABLE, primary()]))["epoch"] == 13
    assert plan(status(peers=[UNREACHABLE, primary(), primary()]))["epoch"] == 4
    interrupted = status([primary("west", 13, "recovering"), replica(), replica()], [UNREACHABLE] * 3, epoch=13)
    assert plan(interrupted)["epoch"] == 13, "a resumed run must not skip epochs again"


def test_a_returned_region_must_become_a_standby_before_it_can_take_over():
    result = plan(status([primary("west", 2, "fenced")] * 3, [primary("east", 3)] * 3))
    assert "run dr_follow -i INVENTORY -e to=west" in result["refusals"][0]


def test_a_detached_replicas_lag_comes_from_its_heartbeat():
    detached = primary("east", 3, heartbeat="2026-01-01T00:00:00.000+00:00")
    assert plan(status([detached] * 3))["lag_seconds"] > 86400


def test_without_a_readable_guard_the_epoch_is_unknown():
    blank = replica(region=None, region_epoch=None, state=None)
    assert "epoch is unknown" in plan(status([blank] * 3, [UNREACHABLE] * 3, epoch=0))["refusals"][0]


def test_a_region_with_a_dead_primary_is_refused_as_a_replication_source():
    serving = status([primary("west", 4), UNREACHABLE, primary("west", 4)], [primary("east", 4, "fenced")] * 3)
    assert "db_g2" in region.region_serves(serving, "east")[0]
