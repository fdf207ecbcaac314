"""The small filters of lib/holdfast_ops, by the names that the roles use."""

import json

import pytest
from holdfast_ops import filters
from jinja2 import Undefined

FILTERS = filters.load()
EDGES = [{"zone": 1, "address": "A", "address6": "A6", "host": "one"}, {"zone": "b", "address": "B"}]
HOST = {"inventory_hostname": "a1", "ansible_ssh_extra_args": Undefined()}
LOCKED, LEFT = {"app": "image", "sources": {"app": "good"}}, {"sources": {"app": "bad"}}
PASSWORD = "redis_node_replica_password"
VALUES = [
    ("stdout_json", [{"stdout": '{"a": 1}'}], {"a": 1}),
    ("stdout_json", [{"stdout": "usage:"}], None),
    ("error_text", [{"stderr": "", "module_stderr": "sudo", "msg": "failed"}, "timeout"], "sudo"),
    ("error_text", [{"skipped": True}, "timeout"], "timeout"),
    ("fatal_sysctl", [{"net.ipv4.ip_forward": 1, "net.ipv6.conf.all.forwarding": 0, "net.ipv4.tcp_sack": 0}], []),
    ("fatal_sysctl", [{"net.ipv4.ip_forward": "0", "a.b": 0}], ["net.ipv4.ip_forward"]),
    ("fatal_sysctl", [{"net/ipv4/ip_forward": False}], ["net/ipv4/ip_forward"]),
    ("fatal_sysctl", [{"-net.ipv4.conf.*.forwarding": " 0"}], ["-net.ipv4.conf.*.forwarding"]),
    ("fatal_sysctl", [{"user.max_net_namespaces": 0}], ["user.max_net_namespaces"]),
    ("invalid_openings", [[{"name": "a", "ports": [1, "65535"], "from": ["any"]}, {"name": "b", "ports": [1]}]], ["b"]),
    *(
        ("invalid_openings", [[{"name": "a", "ports": ports, "from": ["any"]}]], ["a"])
        for ports in ([], [0], [1, 65536], ["ssh"])
    ),
    ("dns_addresses", [{"east": EDGES}, []], {"east": ["A", "B", "A6"]}),
    ("dns_addresses", [{"east": EDGES}, ["1"]], {"east": ["B"]}),
    (
        "dns_check_targets",
        [EDGES[:1], {}],
        [{"address": address, "zone": "1", "host": "one"} for address in ("A", "A6")],
    ),
    ("dns_check_targets", [EDGES[1:], {"B": "C"}], [{"address": "B", "zone": "b", "host": "B", "via": "C"}]),
    ("ssh_route", [HOST, ["-C", "", "-4"]], ["a1", 0, "-C -4"]),
    (
        "ssh_route",
        [HOST | {"ansible_host": "A", "ansible_user": "a b", "ansible_ssh_args": ""}, ["-C", "", ""]],
        ["A", 0, "-l 'a b'"],
    ),
    ("rollout_batches", [2, ["failover"]], [["app_cp_1", "app_ap_1"], ["app_cp_2", "app_ap_2", "failover"]]),
    ("probe_targets", [[{"zone": 1, "cp": "C", "ap": "A"}]], ["--target", "1/cp=C", "--target", "1/ap=A"]),
    ("rolled_back_sources", [{"app": "bad"}, LOCKED, [LEFT]], {"app": LEFT}),
    ("rolled_back_sources", [{"app": "fixed"}, LOCKED, [LEFT]], {}),
    *(("rolled_back_sources", [{"app": "bad"}, locked, [LEFT]], {}) for locked in ({}, LOCKED | LEFT)),
    ("has_voters", [{"nodes": {"a": {"state": "blank"}, "b": {"state": "promoted"}}}], True),
    ("has_voters", [{"nodes": {"member": {"state": "recovering"}}}], False),
    (
        "rotated_users",
        [{"retired": {PASSWORD: "1"}, "given": {PASSWORD: "2"}}],
        [{"name": "replica", "old": "1", "new": "2"}],
    ),
]


def printed(**report):
    return {"stdout": json.dumps(report)}


def status(epoch=1, peers=("db",), **changes):
    node = {"reachable": True, "role": "primary", "state": "member", "confirmed": True} | changes
    node |= {"region": "east", "region_epoch": 1}
    return printed(region="east", serving_epoch=epoch, peers=dict.fromkeys(peers), nodes={"db": node})


STATES = {"db": "votes", "app_cp_1": "ready", "app_ap_1": "runs", "app_replicate": "runs", "app_cp_2": "stopped"}
LISTING = ["a1 v1 Up 1s (healthy)", "a2 v10 Up 1s (healthy)", "a3 v1 Up 1s (unhealthy)"]
OLD, NEW = ({"version": f"v{number}", "settings": {"all": {"same": 1, "app_cpus": number}}} for number in (1, 2))
PLAN = {"host": "a1", "nodes": ["db_g1"], "others": [{"name": "db_g2"}], "lives": False, "before": "OLD", "votes": True}
#: Filters that return lines of text, with the name that each line must mention.
LINES = [
    ("node_problems", [status(peers=[], confirmed=False), ["db"]], []),
    *(
        ("node_problems", [result, ["db"]], [])
        for result in (status(), status(0, state="fenced"), status(role="replica", link="up"))
    ),
    *(
        ("node_problems", [result, ["db"]], ["db"])
        for result in (status(state="recovering"), status(confirmed=False), {"skipped": True})
    ),
    *(
        ("node_problems", [result, ["db"]], ["db"])
        for result in (status(reachable=False), status(role="replica", link="down"))
    ),
    ("container_problems", [printed(states=STATES), STATES, False], ["app_ap_1", "app_cp_2"]),
    ("container_problems", [printed(states=STATES, serves=False), STATES, False], ["app_cp_2"]),
    ("container_problems", [printed(states=STATES), ["db", "app_cp_2", "missing"], True], ["db", "missing"]),
    ("instance_problems", [LISTING, ["a1", "a2", "a3", "a4"], "v1"], ["a2", "a3", "a4"]),
    ("rollout_summary", [{"a1": []}, {}, NEW, []], ["v2"]),
    (
        "rollout_summary",
        [{"a1": [], "b1": ["app"]}, OLD, NEW, [NEW | {"left": {"at": 1, "why": "p99"}}]],
        ["v1", "b1", "app_cpus", "p99"],
    ),
    ("replacement_steps", [PLAN, "NEW", ["logs"]], ["OLD", "NEW", "db_g2", "logs"]),
    ("replacement_steps", [PLAN | {"lives": True, "votes": False}, "NEW", []], ["db_g1"]),
    ("leftover_lines", [[{"name": "/old", "what": "data", "bytes": 1, "days": 2}], "a1"], ["a1 /old"]),
]


@pytest.mark.parametrize(("name", "arguments", "expected"), VALUES)
def test_values(name, arguments, expected):
    assert FILTERS[name](*arguments) == expected


@pytest.mark.parametrize(("name", "arguments", "subjects"), LINES)
def test_lines(name, arguments, subjects):
    for line, subject in zip(FILTERS[name](*arguments), subjects, strict=True):
        assert subject in line
