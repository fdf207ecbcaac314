"""Which addresses are refused, and which connections are tested.

tests/cli/test_whole_site.py runs the role against an SSH server.
"""

import pytest
from holdfast_ops.hosts import network
from holdfast_ops.inventory import decisions

from tests.support.local_servers import free_port
from tests.support.plays import run_play

OPENINGS = [
    {"name": "redis_node", "ports": [6379], "from": ["10.0.0.0/30", "192.0.2.4", "containers"]},
    {"name": "dns_udp", "ports": [53], "protocol": "udp", "from": ["any"]},
]


def hosts(**changed):
    """h1 to h3 are in east, h4 is in west. SSH connects by name."""
    found = {}
    for number, region in enumerate(["east"] * 3 + ["west"], 1):
        name, address = f"h{number}", f"10.0.0.{number}"
        host = {"address": address, "public_address": f"192.0.2.{number}", "private_network": region, "region": region}
        host |= {"ssh_host": name, "ssh_port": 22, "ssh_key": f"key{number}", "edge_port": 5001, "openings": OPENINGS}
        host |= {
            "binds_address": True,
            "interfaces": [address],
            "firewalled": False,
            "deployed": False,
            "isolated": False,
        }
        found[name] = host | changed.get(name, {})
    return found


@pytest.mark.parametrize(
    ("wrong", "named"),
    [
        ({"address": "192.0.2.2"}, "only 10.0.0.2"),
        ({"public_address": "h2.example.net"}, "'h2.example.net'"),
        ({"public_address": "192.0.2.3"}, "h2 and h3"),
        ({"interfaces": ["10.0.0.2", "192.0.2.2"]}, "Set address to 192.0.2.2"),
        ({"private_network": ""}, "private_network"),
    ],
)
def test_an_invalid_address_is_reported(wrong, named):
    assert network.address_problems(hosts(), "h2") == []
    [problem] = network.address_problems(hosts(h2=wrong), "h2")
    assert named in problem


@pytest.mark.parametrize(
    ("ssh", "edge", "named", "unverified"),
    [
        ("key2", "refused", "", []),
        ("key3", "open", "leads to h3", []),
        ("a stranger's", "", "another machine", []),
        ("refused", "refused", "another machine", []),
        ("", "", "port 5001", []),
        ("", "open", "", ["h2"]),
        ("open", "open", "", ["h2"]),
    ],
)
def test_a_public_address_must_present_the_hosts_ssh_key(ssh, edge, named, unverified):
    answers = {f"192.0.2.{n}:{port}": answer for n in (1, 3, 4) for port, answer in ((22, f"key{n}"), (5001, "open"))}
    verdict = network.public_verdict(hosts(), answers | {"192.0.2.2:22": ssh, "192.0.2.2:5001": edge})
    assert verdict["unverified"] == unverified and [named in problem for problem in verdict["problems"]] == [
        True
    ] * bool(named)


def test_public_addresses_behind_a_jump_host_are_unverified_but_not_refused():
    assert network.public_verdict(hosts(), {}) == {"problems": [], "unverified": ["h1", "h2", "h3", "h4"]}


def test_ports_are_tested_at_the_address_that_the_source_host_uses():
    def targets(source, firewalled=False, **changed):
        return [one["target"] for one in network.ports(hosts(**changed), source, firewalled)]

    assert targets("h1") == [["10.0.0.2", 6379], ["10.0.0.3", 6379]], (
        "h4 must be skipped: it blocks h1's public address"
    )
    assert targets("h4") == [[f"192.0.2.{n}", 6379] for n in (1, 2, 3)]
    deployed = {"firewalled": True, "deployed": True}
    assert targets("h1", h2=deployed) == [["10.0.0.3", 6379]]
    assert targets("h1", firewalled=True, h2=deployed, h3=deployed | {"isolated": True}) == [["10.0.0.2", 6379]]


@pytest.mark.parametrize(
    ("outbound_ms", "return_ms", "declared", "deployed", "may_refuse", "expected"),
    [
        (2, 2, 0, False, True, []),
        (84, 300, 80, False, True, []),
        (100, 100, 100, False, True, []),
        (40, 40, 0, False, True, ["warning"]),
        (101, 101, 100, False, True, ["refusal"]),
        (40, 40, 400, False, True, ["refusal"]),
        (140, 140, 80, True, True, ["warning"]),
        (140, 140, 80, False, False, ["warning"]),
    ],
)
def test_high_latency_between_zones_blocks_only_a_new_deployment(
    outbound_ms, return_ms, declared, deployed, may_refuse, expected
):
    measured = {"h1": {"h2": 1}, "h2": {"h3": outbound_ms}, "h3": {"h2": return_ms}, "h4": {}}
    verdict = network.distance(hosts(h1={"deployed": deployed}), measured, declared, may_refuse)
    assert list(verdict) == expected and all("h2 and h3" in text for text in verdict.values())
    assert decisions.MAX_ROUND_TRIP_MS == network.MAX_ROUND_TRIP_MS


def test_latency_to_the_standby_is_not_measured():
    assert list(network.zone_peers(hosts(), "h1")) == ["h2", "h3"] and network.zone_peers(hosts(), "h4") == {}


@pytest.mark.long
@pytest.mark.parametrize(("options", "code"), [((), 2), (("--limit=h1,h2",), 0)])
def test_latency_is_measured_before_any_service_is_deployed(tmp_path, options, code):
    loopback = {"address": "127.0.0.1", "public_address": "127.0.0.1"}
    local = {name: {"__network_host": host | loopback | {"edge_port": free_port()}} for name, host in hosts().items()}
    play = {"tasks": [{"ansible.builtin.import_role": {"name": "network", "tasks_from": "distance"}}]}
    done = run_play(tmp_path, play, *options, hosts=local, variables={"network_round_trip_ms": "400"})
    assert done.returncode == code and "zone_round_trip_ms: " in done.stdout, done.stdout + done.stderr
