"""What a runbook concludes from `holdfast region status`: epochs, how far behind, and what it refuses."""

import itertools
import re
from datetime import UTC, datetime, timedelta

import pytest
from role_modules import load_file

region = load_file("roles/region/filter_plugins/region.py")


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


GONE = {"reachable": False, "reason": "timeout"}


def plan(given, **options):
    return region.region_plan(given, "east", 300, **options)


def test_a_sound_standby_can_take_over_under_the_next_epoch():
    made = plan(status())
    assert (made["epoch"], made["lag_seconds"], made["refusals"]) == (4, 0.4, [])
    assert made["behind"][0] == "db_g1: replica, link up, 7 keys, 0.4 s behind, 100 bytes behind"


def test_a_region_without_power_is_no_refusal():
    made = plan(status([replica(12.0, link="down")] * 3, [GONE] * 3))
    assert made["refusals"] == [] and made["lag_seconds"] == 12.0
    assert "bytes behind unknown" in made["behind"][0]


def advice(made):
    """The arguments that the refusals suggest."""
    suggested = dict(re.findall(r"-e (without|accept_data_loss)=(\S+)", " ".join(made["refusals"])))
    return {name: value.split(",") if name == "without" else float(value) for name, value in suggested.items()}


@pytest.mark.parametrize(("options", "refused"), [({}, True), ({"accept_data_loss": 400}, True), ({"accept_data_loss": 600}, False)])
def test_more_loss_than_the_target_must_be_accepted_in_seconds(options, refused):
    assert bool(plan(status([replica(), replica(500.0), replica(900.0)]), **options)["refusals"]) is refused


def test_one_dead_primary_does_not_block_a_failover_and_is_shown_for_ap():
    made = plan(status([replica(), replica(333.0, link="down"), replica(0.6)], [primary(), GONE, primary()]))
    assert (made["refusals"], made["lag_seconds"]) == ([], 0.6)
    assert "0.6 s" in made["loss"][0] and "333.0 s" in made["loss"][1] and "db_g2" in made["loss"][1]


@pytest.mark.parametrize("count", [1, 2, 3, 4, 5])
def test_the_bound_is_the_age_of_the_oldest_write_that_some_majority_could_lose(count):
    """By brute force. A write survives if one node of its majority has a replica that counts and is fresher than the write."""
    kinds = {"good": {}, "without": {}, "repairing": {"state": "recovering"}}
    for chosen in itertools.product(kinds, repeat=count):
        without = [f"db_g{number}" for number, kind in enumerate(chosen, 1) if kind == "without"]
        if count - len(without) <= count // 2:
            continue
        lags = [float(7 * number % 11) for number in range(count)]
        held = [lag if kind == "good" else float("inf") for lag, kind in zip(lags, chosen, strict=True)]
        oldest = max(min(majority) for majority in itertools.combinations(held, count // 2 + 1))
        made = plan(status([replica(lag, **kinds[kind]) for lag, kind in zip(lags, chosen, strict=True)]), without=without)
        assert made["lag_seconds"] == (None if oldest == float("inf") else oldest), chosen
        assert bool(made["refusals"]) == (oldest == float("inf")), chosen


STALE = replica(2 * DAY, link="down")


@pytest.mark.parametrize(
    ("nodes", "given", "without", "accepts_loss"),
    [
        ([replica(), STALE, replica()], [], ["db_g2"], False),
        ([replica(), replica(DAY - 60), replica()], [], ["db_g2"], False),
        ([replica(), GONE, replica()], [], ["db_g2"], False),
        ([replica(), replica(None, link="down"), replica()], [], ["db_g2"], False),
        ([replica(), replica(problem="loading"), replica()], [], ["db_g2"], False),
        ([replica(), replica(region=None, region_epoch=None, state=None), replica()], [], ["db_g2"], False),
        ([replica(history=3), replica(region_epoch=1), replica(history=3)], [], ["db_g2"], False),
        ([replica(), replica(state="recovering", restored_to="2026-05-01T10:14:59Z"), replica()], [], ["db_g2"], False),
        ([replica(), STALE, replica(500.0)], [], ["db_g2"], True),
        ([replica(), STALE, replica(state="recovering")], [], ["db_g2"], True),
        ([replica(), STALE, replica(), GONE, replica()], [], ["db_g2", "db_g4"], False),
        ([replica(), STALE, replica(), GONE, replica()], ["db_g4"], ["db_g2", "db_g4"], False),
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
def test_the_advice_of_a_refusal_gets_the_next_run_through(nodes, given, without, accepts_loss):
    suggested = advice(plan(status(nodes), without=given))
    assert (suggested.get("without"), "accept_data_loss" in suggested) == (without, accepts_loss)
    assert plan(status(nodes), **suggested)["refusals"] == []


@pytest.mark.parametrize(
    ("nodes", "options"),
    [
        ([replica(), STALE, STALE], {}),
        ([replica(), STALE, GONE], {}),
        ([replica()] * 3, {"without": ["db_g1", "db_g2"]}),
        ([replica(), replica(node="db_g3"), replica(node="db_g2")], {}),
        ([replica(recorded_nodes=["db_g1", "db_g2", "db_g3", "db_g4", "db_g5"])] * 3, {}),
        ([replica(), GONE, replica()], {"planned": True}),
    ],
    ids=["two stale", "stale and down", "no majority", "crossed replicas", "other nodes recorded", "planned"],
)
def test_what_no_argument_resolves_is_refused_without_suggesting_one(nodes, options):
    made = plan(status(nodes), accept_data_loss=9 * DAY, **options)
    assert made["refusals"] and advice(made) == {}


@pytest.mark.parametrize(
    ("nodes", "peers", "said"),
    [
        ([primary("west", 3)] * 3, [primary("east", 3)] * 3, "both regions claim"),
        ([primary("west", 4)] * 3, [GONE] * 3, "already active"),
        ([primary("west", 4)] * 3, [primary("east", 3)] * 3, "already active"),
    ],
)
def test_what_is_refused(nodes, peers, said):
    made = plan(status(nodes, peers))
    assert len(made["refusals"]) >= 1 and any(said in line for line in made["refusals"])


def test_a_node_that_was_given_up_is_not_waited_for():
    assert plan(status([replica(), GONE, replica()]), without=["db_g2"])["refusals"] == []


def test_a_planned_change_needs_every_link():
    assert plan(status([replica(), replica(link="down"), replica()]))["refusals"] == []
    assert "db_g2 in west is not replicating" in plan(status([replica(), replica(link="down"), replica()]), planned=True)["refusals"][0]


@pytest.mark.parametrize(
    ("nodes", "peers"),
    [
        ([replica()] * 3, [primary("east", 4, "fenced")] * 3),
        ([primary("west", 4, "recovering"), replica(), replica()], [GONE] * 3),
    ],
)
def test_an_interrupted_run_goes_on_under_its_own_epoch(nodes, peers):
    made = plan(status(nodes, peers, epoch=4))
    assert made["epoch"] == 4 and made["refusals"] == []


def test_who_serves_before_a_planned_change():
    serving = status([primary("west", 4)] * 3, [primary("east", 4, "fenced")] * 3)
    assert region.region_serves(serving, "east") == []
    assert "east is already active" in region.region_serves(status(), "east")[0]
    assert "no quorum" in region.region_serves(status(peers=[GONE] * 3), "east")[0]
    assert "both regions claim" in region.region_serves(status([primary("west")] * 3), "east")[0]


@pytest.mark.parametrize(
    ("nodes", "peers"),
    [
        ([primary("west", 4, "fenced")] * 3, [replica(region="west", region_epoch=4, state="fenced")] * 3),
        ([primary("west", 4, "fenced")] * 3, [primary("east", 4, "recovering"), replica(region="west"), replica(region="west")]),
    ],
)
def test_a_planned_change_goes_on_where_it_was_cut_off(nodes, peers):
    assert region.region_serves(status(nodes, peers, epoch=4), "east") == []


def test_a_promotion_cut_off_among_its_nodes_goes_on_under_its_epoch():
    nodes = [primary("west", 4, "promoted"), primary("west", 4, "recovering"), primary("east", 3)]
    assert plan(status(nodes, [GONE] * 3, epoch=4))["epoch"] == 4


@pytest.mark.parametrize("third", [primary("west", 4, "recovering"), primary("west", 4, "promoted"), GONE])
def test_a_promotion_that_is_not_settled_is_repeated_under_its_epoch(third):
    """It takes writes, and reads no key of before: one node was left out, or one that was given up is waited for."""
    without = ["db_g3"] if third is GONE else []
    for peers in ([GONE] * 3, [primary("east", 3)] * 3, [primary("east", 4, "fenced")] * 3):
        made = plan(status([primary("west", 4, "promoted")] * 2 + [third], peers, epoch=4), without=without)
        assert (made["epoch"], made["refusals"]) == (4, [])


@pytest.mark.parametrize(
    "nodes",
    [
        [primary("west", 4), primary("west", 4, "promoted"), primary("west", 4, "promoted")],
        [primary("west", 4, "promoted", history=4)] * 3,
    ],
)
def test_a_promotion_that_is_being_settled_and_a_restore_are_nothing_to_take_over(nodes):
    assert "already active" in plan(status(nodes, [GONE] * 3, epoch=4))["refusals"][0]


def test_a_fence_that_was_taken_back_but_for_one_node_is_over():
    left = [primary("east", 5), primary("east", 5), primary("east", 5, "fenced")]
    assert plan(status(peers=left, epoch=5))["epoch"] == 6


@pytest.mark.parametrize("peers", [[GONE] * 3, [primary(), primary(state="recovering"), GONE], [GONE, primary(state="recovering"), GONE]])
def test_a_node_that_was_being_healed_as_its_region_was_lost_is_no_promotion_that_was_begun(peers):
    """Or the promotion would have to use the epoch at which its copies served, which it refuses."""
    healed = replica(state="recovering")
    for nodes in ([replica(), healed, replica()], [healed, replica(None, link="down", region=None, state=None), GONE]):
        made = plan(status(nodes, peers), without=["db_g2", "db_g3"])
        assert made["epoch"] > 3, made


def test_a_returned_region_that_was_fenced_too_high_is_no_change_that_was_begun():
    made = plan(status([primary("west", 5, "fenced")] * 3, [primary("east", 3)] * 3, epoch=5))
    assert "run dr_follow -i INVENTORY -e to=west" in made["refusals"][0]


SHOWS = replica(400.0, state="fenced", region_epoch=4, link="down")


def test_a_copy_that_shows_the_fence_lacks_nothing_however_long_ago_it_was_while_the_fence_is_seen_to_stand():
    made = plan(status([SHOWS] * 3, [primary(epoch=4, state="fenced")] * 3, epoch=4))
    assert (made["epoch"], made["lag_seconds"], made["refusals"]) == (4, 0.0, [])


@pytest.mark.parametrize(
    ("peers", "epoch"),
    [
        ([GONE] * 3, 14),  # taken back after the links broke, and gone on
        ([primary(epoch=4, state="fenced"), primary(epoch=4), GONE], 5),
        ([primary(epoch=4, state="fenced"), primary(epoch=4), primary(epoch=4)], 5),
        ([SHOWS | {"region": "west", "role": "primary"}] * 3, 14),
    ],
)
def test_a_fence_that_only_copies_show_may_have_been_taken_back(peers, epoch):
    made = plan(status([SHOWS] * 3, peers, epoch=4))
    assert (made["epoch"], made["lag_seconds"]) == (epoch, 400.0)
    assert "unless east was unfenced" in made["refusals"][0]


def test_a_region_that_cannot_be_asked_may_have_gone_on_under_higher_epochs():
    assert plan(status(peers=[GONE] * 3))["epoch"] == 13
    assert plan(status(peers=[GONE, GONE, primary()]))["epoch"] == 13
    assert plan(status(peers=[GONE, primary(), primary()]))["epoch"] == 4
    cut_off = status([primary("west", 13, "recovering"), replica(), replica()], [GONE] * 3, epoch=13)
    assert plan(cut_off)["epoch"] == 13, "its own epoch is above already"


def test_a_returned_region_is_no_copy():
    made = plan(status([primary("west", 2, "fenced")] * 3, [primary("east", 3)] * 3))
    assert "run dr_follow -i INVENTORY -e to=west" in made["refusals"][0]


def test_a_copy_that_was_cut_loose_is_as_old_as_its_heartbeat():
    loose = primary("east", 3, heartbeat="2026-01-01T00:00:00.000+00:00")
    assert plan(status([loose] * 3))["lag_seconds"] > 86400


def test_without_a_readable_guard_the_epoch_is_unknown():
    blank = replica(region=None, region_epoch=None, state=None)
    assert "epoch is unknown" in plan(status([blank] * 3, [GONE] * 3, epoch=0))["refusals"][0]


def test_a_region_is_not_followed_while_one_of_its_primaries_is_down():
    serving = status([primary("west", 4), GONE, primary("west", 4)], [primary("east", 4, "fenced")] * 3)
    assert "db_g2" in region.region_serves(serving, "east")[0]
