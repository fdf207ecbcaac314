"""Preflight's test of full-size packets, against the kernel in a private network namespace."""

import json
import socket
import subprocess

import pytest
from holdfast_ops.hosts import network

from tests.support import ROOT
from tests.support.own_network import own_network
from tests.support.plays import LOCAL
from tests.support.role_modules import load

packets = load("network", "network_packets", "module_utils")
PEER, OPEN, CLOSED = "127.0.0.2", 5001, 5002
BLACK_HOLE, NO_ICMP = f"ip daddr {PEER} ip length > 1400 drop", "ip protocol icmp drop"
CLAMP = "tcp flags & syn == syn tcp option maxseg size set 1360"
HOST = {"private_network": "", "region": "east", "edge_port": OPEN, "deployed": False, "isolated": False}
HOSTS = {f"h{number}": HOST | {"address": f"127.0.0.{number}"} for number in (1, 2, 3)}


@pytest.fixture
def filter_packets():
    with own_network() as apply, socket.create_server((PEER, OPEN)):
        yield apply


@pytest.mark.parametrize(
    ("port", "rules", "limit"),
    [
        pytest.param(OPEN, [], None, id="healthy"),
        pytest.param(CLOSED, [], None, id="healthy new host"),
        pytest.param(OPEN, [CLAMP, BLACK_HOLE], None, id="clamped MSS"),
        pytest.param(CLOSED, [NO_ICMP], None, id="untestable"),
        pytest.param(OPEN, [BLACK_HOLE, NO_ICMP], 1400, id="black hole without ICMP", marks=pytest.mark.long),
        pytest.param(CLOSED, [BLACK_HOLE], 1400, id="black hole to a new host", marks=pytest.mark.long),
        pytest.param(OPEN, ["ip length 1500 drop", NO_ICMP], 1499, id="one byte short"),
        pytest.param(OPEN, ["drop"], None, id="host down", marks=pytest.mark.long),
    ],
)
def test_only_a_link_that_drops_large_packets_has_a_limit(filter_packets, port, rules, limit):
    filter_packets(*rules)
    assert packets.packet_limit(PEER, port) == limit


@pytest.mark.parametrize("port", [OPEN, CLOSED])
def test_the_suggested_mtu_ends_the_warning(filter_packets, port):
    filter_packets(BLACK_HOLE)
    subprocess.run(["ip", "link", "set", "lo", "mtu", "1400"], check=True)
    assert packets.packet_limit(PEER, port) is None


def test_a_lost_packet_or_an_outage_is_no_limit():
    losses = iter([False, False])
    assert packets.search(lambda _size: next(losses, True)) is None
    assert packets.search(lambda _size: False) is None


def test_only_zones_connect_to_edges_and_isolated_hosts_are_skipped():
    hosts = HOSTS | {"h1": HOSTS["h1"] | {"edge_port": 0}, "h4": HOSTS["h3"] | {"isolated": True}}
    assert network.packet_peers(hosts, "h1") == {"h2": [PEER, 0], "h3": ["127.0.0.3", 0]}
    assert network.packet_peers(hosts, "h3") == {"h1": ["127.0.0.1", 0], "h2": [PEER, OPEN]}


@pytest.mark.long
@pytest.mark.parametrize(("rule", "warnings"), [(BLACK_HOLE, 1), (NO_ICMP, 0)])
def test_preflight_names_the_links_and_the_setting_once_and_goes_on(filter_packets, tmp_path, rule, warnings):
    filter_packets(rule)
    hosts = {name: LOCAL | {"__network_host": host} for name, host in HOSTS.items()}
    task = {"ansible.builtin.import_role": {"name": "network", "tasks_from": "distance"}}
    (tmp_path / "hosts.json").write_text(json.dumps({"all": {"hosts": hosts}}))
    (tmp_path / "play.yml").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": [task]}]))
    command = ["ansible-playbook", "--check", "-i", tmp_path / "hosts.json", tmp_path / "play.yml"]
    done = subprocess.run(command, cwd=ROOT, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout.count("docker_engine_mtu: 1400") == done.stdout.count("h1 and h2, h2 and h3") == warnings
