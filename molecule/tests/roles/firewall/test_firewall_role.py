"""Role firewall, seen from this machine, from a container on the host, and from a neighbour on its network."""

import socket
import subprocess

import pytest

from tests.support.lab.ports import connects, connects_from
from tests.support.programs import succeeded
from tests.support.waiting import last_answer

#: prepare.yml publishes these ports, and molecule.yml opens all but CLOSED.
PUBLIC, PRIVATE, CLOSED, LOOPBACK = 5001, 6379, 8000, 5002
PORTS = {22, PUBLIC, PRIVATE, CLOSED}
NEIGHBOUR = "ip netns exec neighbour"


def rules(host) -> str:
    return host.check_output("nft --stateless list table inet holdfast")


@pytest.fixture
def neighbour(host):
    """Simulate another machine on the host's network, with a namespace at 192.0.2.2.

    Yields a function that connects from there.
    """
    for command in (
        "ip netns add neighbour",
        "ip link add lan0 type veth peer name eth0 netns neighbour",
        "ip address add 192.0.2.1/24 dev lan0",
        "ip link set lan0 up",
        f"{NEIGHBOUR} ip address add 192.0.2.2/24 dev eth0",
        f"{NEIGHBOUR} ip link set eth0 up",
        f"{NEIGHBOUR} sysctl -q net.ipv4.conf.all.route_localnet=1",
        f"{NEIGHBOUR} ip route add default via 192.0.2.1",
    ):
        host.check_output(command)
    yield lambda address, port: connects_from(host, address, port, NEIGHBOUR)
    host.run("ip link delete lan0; ip netns delete neighbour")  # already gone after a reboot


def test_each_source_reaches_only_its_ports(host, address, neighbour):
    assert {port for port in PORTS if connects_from(host, address, port)} == PORTS
    assert {port for port in PORTS if connects(address, port)} == {22, PUBLIC}
    assert {port for port in PORTS if neighbour(address, port)} == {PUBLIC, PRIVATE}
    assert {port for port in PORTS if connects_from(host, address, port, "docker exec echo")} == {PUBLIC, PRIVATE}


def test_containers_and_loopback_are_closed_to_neighbours(host, neighbour):
    """Without the firewall, Docker lets a neighbouring machine reach a container's address, or a port published on
    127.0.0.1.
    """
    targets = [(host.docker("echo").inspect()["NetworkSettings"]["IPAddress"], PUBLIC), ("127.0.0.1", LOOPBACK)]
    assert [neighbour(*target) for target in targets] == [False, False]
    host.check_output("nft delete table inet holdfast")
    try:
        assert [neighbour(*target) for target in targets] == [True, True]
    finally:
        host.check_output("systemctl restart holdfast-firewall")


def test_rules_load_before_docker_and_keep_its_rules(host):
    assert "chain DOCKER" in host.check_output("nft list ruleset")
    assert host.service("nftables").is_masked
    assert host.service("holdfast-firewall").is_enabled
    assert "docker.service" in host.check_output("systemctl show -p Before holdfast-firewall")


@pytest.mark.parametrize(
    ("variables", "named"),
    [
        ({"firewall_openings": [{"name": "wrong", "ports": [70000], "from": ["any"]}]}, "firewall_openings: wrong "),
        ({"firewall_openings": [{"name": "wrong", "ports": [80], "from": ["10.0.0.300"]}]}, "'10.0.0.300'"),
        ({"firewall_openings": [{"name": "wrong", "ports": [80], "from": []}]}, "firewall_openings: wrong "),
        ({"firewall_admin_networks": []}, "firewall_admin_networks"),
    ],
)
def test_invalid_settings_are_refused_before_any_change(run_role, variables, named):
    done = run_role(**variables)
    assert done.returncode == 2 and named in done.stdout and "changed=0" in done.stdout, done.stdout[-3000:]


def test_rules_that_block_ssh_are_rolled_back(host, address, run_role):
    before = rules(host)
    done = run_role(firewall_admin_networks=["203.0.113.7"], firewall_revert_seconds=30)
    assert done.returncode == 2 and "firewall_admin_networks" in done.stdout, done.stdout[-3000:]
    assert not connects(address, 22), "SSH was never blocked"
    assert last_answer(120, lambda: connects(address, 22), bool)
    assert rules(host) == before
    host.check_output("systemctl restart holdfast-firewall")
    assert rules(host) == before, "the rules on disk were not rolled back"
    succeeded(run_role())


@pytest.mark.usefixtures("neighbour")
def test_isolation_cuts_connections_and_lasts_until_rejoin(host, instance, address, run_role):
    ping = "ping -c 1 -W 2 192.0.2.2"
    host.check_output(ping)
    try:
        with socket.create_connection((address, PUBLIC), timeout=3) as connection:
            connection.sendall(b"before\n")
            assert connection.recv(64) == b"before\n"
            succeeded(run_role("isolate"))
            with pytest.raises((TimeoutError, ConnectionError)):
                connection.sendall(b"after\n")
                connection.recv(64)
        assert connects(address, 22) and not connects(address, PUBLIC) and host.run(ping).failed
        subprocess.run(["docker", "restart", instance["instance_container"]], check=True, capture_output=True)
        assert last_answer(
            120, lambda: host.run("docker exec echo true").succeeded and connects(address, 22), bool, pause=1
        )
        assert not connects(address, PUBLIC), "a reboot ended the isolation"
    finally:
        succeeded(run_role("rejoin"))
    assert connects(address, PUBLIC) and not connects(address, CLOSED)
