"""Which backups a recovery restores, and at which epoch. tests/restores/test_recover.py runs the plan on real nodes."""

import pytest
from holdfast_ops.restore.recovery import FILTERS

NOW, DAY = 1_777_630_499, 86_400  # 2026-05-01T10:14:59Z
NODES = ["db_g1", "db_g2", "db_g3"]
REGIONS = {
    "east": {"nodes": [{"name": name, "host": host} for name, host in zip(NODES, ("a1", "b1", "c1"), strict=True)]},
    "west": {"nodes": [{"name": name, "host": "d1"} for name in NODES]},
}


def backup(age=0, epoch=12, state="member", role="master", lag=0):
    facts = {"guard": {"state": state, "region_epoch": str(epoch)} if state else {}, "role": role, "keys": 5}
    return {"moment": NOW - age, "facts": facts | {"sentinel": str((NOW - age - lag) * 1000)}}


ACTIVE, STANDBY = [backup(10), backup(100), backup(200)], [backup(role="slave")] * 3


def plan(east, west, to="newest", without="", begun_in=""):
    """Plan a recovery. `east` and `west` have one item per node: a `backup()`, or the node's complete survey result."""
    nodes = [node for region in REGIONS.values() for node in region["nodes"]]
    found = [
        node | ({"uploaded": made["moment"], "newest": made, "chosen": made} if "moment" in made else made)
        for node, made in zip(nodes, [*east, *west], strict=True)
        if node in FILTERS["recovery_nodes"](REGIONS, without)
    ]
    return FILTERS["recovery_plan"](found, REGIONS, to, without, begun_in)


@pytest.mark.parametrize(
    ("east", "west", "region", "emptied"),
    [
        pytest.param(ACTIVE, STANDBY, "east", [], id="the primaries"),
        pytest.param(STANDBY, ACTIVE, "west", [], id="after a failover"),
        pytest.param([backup(epoch=11)] * 3, ACTIVE, "west", [], id="the old region never learned of the failover"),
        pytest.param(
            [backup(state="fenced", lag=30)] * 3, ACTIVE, "west", [], id="the old region is fenced at the same epoch"
        ),
        pytest.param([*ACTIVE[:2], backup(2 * DAY)], STANDBY, "east", ["db_g3"], id="a node was down"),
        pytest.param([*ACTIVE[:2], backup(epoch=9)], STANDBY, "east", ["db_g3"], id="a node missed a failover"),
        pytest.param(
            [*ACTIVE[:2], backup(state="recovering")], STANDBY, "east", ["db_g3"], id="a node was being repaired"
        ),
        pytest.param([*ACTIVE[:2], backup(state="")], STANDBY, "east", ["db_g3"], id="a node was empty"),
        pytest.param([backup(DAY)] * 3, STANDBY, "west", [], id="only the standby's uploads worked"),
        pytest.param(
            [backup(DAY)] * 3, [backup(role="slave", lag=2 * DAY)] * 3, "east", [], id="the standby was cut off"
        ),
    ],
)
def test_recovery_restores_the_newest_majority_of_backups_at_a_higher_epoch(east, west, region, emptied):
    made = plan(east, west)
    assert (made["region"], made["emptied"], sorted(made["restored"] + emptied)) == (region, emptied, NODES)
    assert made["epoch"] > 13


def test_a_point_in_time_recovery_uses_an_epoch_above_that_of_the_newest_backup():
    then = {"uploaded": NOW, "newest": backup(epoch=40), "chosen": backup(DAY - 60)}
    made = plan([then, then, then | {"chosen": None}], [then | {"chosen": None}] * 3, to="2026-04-30T10:14:59Z")
    assert (made["ends"], made["emptied"], made["epoch"] > 40) == ("2026-04-30T10:14:59Z", ["db_g3"], True)


def test_recovery_is_refused_if_only_a_minority_of_nodes_has_recent_backups():
    refusal = plan([backup(), backup(DAY), backup(DAY)], [backup(DAY, role="slave")] * 3)["refusal"]
    assert "-e to=" in refusal and "2026-04-30T10:14:59Z" in refusal


def test_a_damaged_repository_is_left_out_only_on_request():
    east = [*ACTIVE[:2], {"problem": "c1 is damaged", "kind": "Damaged", "fix": "restore it"}]
    assert "-e without=c1" in plan(east, STANDBY)["refusal"]
    assert plan(east, STANDBY, without="c1")["emptied"] == ["db_g3"]
    assert plan(east, STANDBY, without="b1,c1")["region"] == "west"
    assert "c9" in plan(ACTIVE, STANDBY, without="c9")["refusal"]


def test_a_second_run_cannot_change_the_region():
    assert plan(ACTIVE, STANDBY, begun_in="west")["refusal"] and not plan(ACTIVE, STANDBY, begun_in="east")["refusal"]


def test_an_activation_recorded_on_one_host_prevents_a_second_restore():
    begun = plan(ACTIVE, STANDBY)
    hosts = [{"name": "a1", "unused": False, "record": begun}, {"name": "b1", "unused": False, "record": {}}]
    assert FILTERS["recovery_progress"](hosts) == {"plan": {}, "region": "east", "used": ["b1"]}
    progress = FILTERS["recovery_progress"](
        [*hosts, {"name": "c1", "unused": False, "record": begun | {"activated": True}}]
    )
    assert (progress["plan"]["epoch"], progress["used"]) == (begun["epoch"], [])
