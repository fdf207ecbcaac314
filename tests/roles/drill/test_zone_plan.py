"""When a zone drill is refused. tests/runbooks/test_zone_drill_runbook.py runs the plan on real processes."""

import json

import pytest
from holdfast.region.status_json import dump
from holdfast_ops.drill.zone import drill_zone_plan

from tests.support.service.statuses import primary

VOTER = {
    "reachable": True,
    "role": "primary",
    "state": "member",
    "confirmed": True,
    "region": "east",
    "region_epoch": 1,
}
HOSTS = {"east": ["e1", "e2", "e3"], "west": ["w1"]}
EDGES = {
    region: [{"zone": int(host[1]), "host": host, "address": host} for host in hosts] for region, hosts in HOSTS.items()
}
REGIONS = {
    region: {"nodes": [{"name": f"db_g{n + 1}", "host": (hosts * 3)[n]} for n in range(3)]}
    for region, hosts in HOSTS.items()
}


def report(host, active="east", node=VOTER, answers=None, rc=0, **more):
    region = "east" if host in HOSTS["east"] else "west"
    status = {
        "region": region,
        "serving_epoch": int(region == active),
        "nodes": {"db_g1": VOTER, "db_g2": VOTER, "db_g3": node},
    }
    status |= {"peers": {"db_g1": {}}} | more
    edges = [
        {"item": f"https://{host}:{port}", "status": 200, "json": {"zone": answers or host[1]}} for port in (5001, 5002)
    ]
    return {"status": {"rc": rc, "stdout": json.dumps(status)}, "edges": edges}


def plan(zone="1", active="east", **changed):
    reports = {host: report(host, active) for host in ("w1", "e1", "e2", "e3")} | changed
    return drill_zone_plan(
        {host: one for host, one in reports.items() if one}, zone, REGIONS, EDGES, {"cp": "https://cp.example.net"}
    )


def test_the_plan_targets_the_active_region_even_if_the_standby_is_down():
    assert plan() == plan(w1=None) and plan()["host"] == "e1"
    assert {"--target=3/ap=https://e3:5002", "--lost-zone=1", "--fallback=cp=https://cp.example.net"} < set(
        plan()["probe_options"]
    )


def test_a_restarted_node_needs_no_confirmation_without_a_second_region():
    assert plan(e2=report("e2", node=VOTER | {"confirmed": False}, peers={}))["refusal"] == ""


@pytest.mark.parametrize(
    ("changed", "named"),
    [
        ({"zone": "4"}, "1, 2, 3"),
        ({"active": "west"}, "0 of 3"),
        ({"active": ""}, "0"),
        ({"w1": report("w1", "west")}, "2"),
        ({"e2": None}, "e2"),
        ({"e2": report("e2", rc=1)}, "e2"),
        ({"e2": report("e2", node={"reachable": False, "reason": "connect"})}, "db_g3"),
        ({"e2": report("e2", node=VOTER | {"state": "promoted"})}, "db_g3"),
        ({"e2": report("e2", node=VOTER | {"confirmed": False})}, "db_g3"),
        ({"e2": report("e2", node=dump(primary("db_g3", "east", verified="an older run")))}, "db_g3"),
        ({"e2": report("e2", node=VOTER | {"problem": "disk"})}, "db_g3"),
        ({"e2": report("e2", answers="1")}, "e2:5001"),
        ({"e2": report("e2", changing=["db_g4"])}, "change"),
    ],
)
def test_an_unsafe_drill_is_refused(changed, named):
    assert named in plan(**changed)["refusal"]
