"""The firewall rules in a private network namespace, with a second host on the same link."""

import json
import subprocess
from pathlib import Path

import pytest

from tests.support.own_host import OwnHost
from tests.support.programs import succeeded
from tests.support.role_rendering import render
from tests.support.stubs import Stub
from tests.support.waiting import wait_for

VARIABLES = {
    "firewall_ssh_port": 22,
    "firewall_admin_networks": ["192.0.2.0/24"],
    "firewall_openings": [],
    "firewall_builtin_openings": [],
    "firewall_extra_openings": [],
    "firewall_isolation_seconds": 0,
    "ansible_managed": "a test",
}
VARIABLES["__firewall_reached_port"] = 22
CLIENT = Path(__file__).with_name("dhcp_client.py")
SERVER = Path(__file__).with_name("dhcp_server.py")
REACHED = Path(__file__).with_name("reached.py")


def rules(name: str, **more) -> str:
    return render("firewall", f"{name}.nft", **VARIABLES | more)


@pytest.fixture
def neighbours(tmp_path):
    """Two hosts on one link, with usable link-local addresses."""
    hosts = [OwnHost(tmp_path / name) for name in ("host", "server")]
    succeeded(
        hosts[0].run(
            "ip", "link", "add", "up0", "type", "veth", "peer", "name", "up0", "netns", str(hosts[1].holder.pid)
        )
    )
    for host in hosts:
        assert host.run("ip", "link", "set", "up0", "up").returncode == 0
    usable = ["ip", "-6", "address", "show", "dev", "up0", "-tentative"]
    wait_for("both have link-local addresses", lambda: all("fe80" in host.run(*usable).stdout for host in hosts))
    yield hosts
    for host in hosts:
        host.close()


@pytest.mark.parametrize("isolated", [False, True], ids=["rules", "isolated"])
def test_dhcpv6_replies_and_mld_queries_are_accepted(neighbours, isolated):
    host, server = neighbours
    for name in ["rules", *(["isolation"] if isolated else [])]:
        succeeded(host.run("nft", "--file", "-", input=rules(name)))
    responder = server.start("python3", SERVER, stderr=subprocess.STDOUT)
    assert responder.stdout.readline() == "listens\n"
    client = host.run("python3", CLIENT)
    assert client.stdout == "ADVERTISE\n", client.stderr
    assert responder.wait() == 0
    seen = dict(line.split() for line in host.run("cat", "/proc/net/snmp6").stdout.splitlines())
    assert seen["Icmp6InGroupMembQueries"] == "1"


@pytest.mark.parametrize(
    "private", [pytest.param("10.0.0.1", marks=pytest.mark.long), "10.0.0.2"], ids=["itself", "neighbour"]
)
def test_a_public_address_is_redirected_to_the_private_one_without_hairpin_nat(neighbours, private):
    for number, host in enumerate(neighbours, 1):
        succeeded(host.run("sh", "-ec", f"ip address add 10.0.0.{number}/24 dev up0; ip route add default dev up0"))
    host, redirects = neighbours[0], [{"address": "192.0.2.1", "port": 5000, "to": private}]
    succeeded(host.run("nft", "--file", "-", input=rules("rules", firewall_redirects=redirects)))
    # the rollback saves the rules in this form
    succeeded(host.run("sh", "-ec", "nft list table inet holdfast | nft --check --file -"))
    serve = f"import socket; s = socket.create_server(('{private}', 5000)); print(flush=True); print(s.accept()[1][0])"
    server = neighbours[int(private[-1]) - 1].start("timeout", "30", "python3", "-c", serve)
    server.stdout.readline()
    succeeded(host.run("python3", "-c", "import socket; socket.create_connection(('192.0.2.1', 5000), 10)"))
    assert server.communicate()[0] == "10.0.0.1\n"


def test_a_link_cut_blocks_only_the_named_peers_and_never_ssh(neighbours):
    host, other = neighbours
    standby, witness, client = "192.0.2.2", "192.0.2.3", "192.0.2.4"
    for machine, address in ((host, "192.0.2.1"), (other, standby), (other, witness), (other, client)):
        succeeded(machine.run("ip", "address", "add", f"{address}/24", "dev", "up0"))
    succeeded(
        host.run("nft", "--file", "-", input=rules("isolation", __firewall_cut_peers=[standby, f"{witness}:6379"]))
    )
    attempts = [
        (standby, 7000, 5001),
        (witness, 6379, 5001),
        (standby, 7001, 22),
        (witness, 7000, 5001),
        (client, 7000, 5001),
    ]
    assert succeeded(other.run("python3", REACHED, json.dumps(attempts))).stdout.split() == [
        "no",
        "no",
        "yes",
        "yes",
        "yes",
    ]


def test_an_isolation_with_a_time_limit_ends_by_itself_unless_it_is_made_persistent(neighbours):
    host, other = neighbours
    for number, machine in enumerate(neighbours, 1):
        succeeded(machine.run("ip", "address", "add", f"192.0.2.{number}/24", "dev", "up0"))

    def reached(*ports):
        return succeeded(
            other.run("python3", REACHED, json.dumps([("192.0.2.2", 0, port) for port in ports]))
        ).stdout.split()

    succeeded(host.play("firewall", "isolate", **VARIABLES | {"firewall_isolation_seconds": 600}))
    assert reached(5001, 22) == ["no", "yes"]
    assert not (host.etc / "holdfast/firewall/isolation.nft").exists(), "a timed isolation must not survive a reboot"
    succeeded(host.run("nft", "--file", "-", input=rules("isolation", firewall_isolation_seconds=1)))
    assert reached(5001) == ["yes"]
    persistent = host.etc / "holdfast/firewall/isolation.nft"
    persistent.parent.mkdir(parents=True, exist_ok=True)
    assert host.play("firewall", "persist", **VARIABLES).returncode == 2 and not persistent.exists(), (
        "it has already ended"
    )
    succeeded(host.run("nft", "--file", "/run/holdfast-isolation.nft"))
    succeeded(host.play("firewall", "persist", **VARIABLES))
    assert "expires" not in succeeded(host.run("nft", "list", "table", "inet", "holdfast_isolation")).stdout
    assert persistent.exists() and reached(5001, 22) == ["no", "yes"]


@pytest.mark.parametrize(
    "recorded", [True, pytest.param(False, marks=pytest.mark.long)], ids=["recorded", "older rules"]
)
def test_rules_that_would_lock_out_a_recent_client_are_refused(neighbours, recorded):
    host, other = neighbours
    for number, machine in enumerate(neighbours, 1):
        succeeded(machine.run("ip", "address", "add", f"192.0.2.{number}/24", "dev", "up0"))
    edge = {"name": "edge", "ports": [5001], "from": ["any"]}
    deployed = rules("rules", firewall_openings=[edge])
    (saved := host.etc / "holdfast/firewall/rules.nft").parent.mkdir(parents=True, exist_ok=True)
    saved.write_text(deployed if recorded else deployed.partition("table inet holdfast_clients")[0])
    succeeded(host.run("nft", "--file", saved))
    serve = "import socket; s = socket.create_server(('', 5001)); print(flush=True); s.accept()"
    server = host.start("timeout", "60", "python3", "-c", serve)
    server.stdout.readline()
    succeeded(other.run("bash", "-c", "cat < /dev/tcp/192.0.2.1/5001"))
    server.communicate()
    succeeded(host.run("nft", "--file", saved))  # reloading the rules keeps the record
    ports = {f"{port}/tcp": [{"HostPort": port}] for port in (5001, 5002)}
    inspected = json.dumps([{"Name": "/edge", "HostConfig": {"PortBindings": ports}}])
    Stub(host.place / "docker", {"container inspect *": inspected, "ps *": ""})
    succeeded(host.run("mount", "--bind", host.place, "/usr/local/sbin"))
    done = host.play("firewall", "compare", **VARIABLES | {"firewall_openings": [edge | {"from": ["198.51.100.0/24"]}]})
    assert done.returncode == 2 and "192.0.2.2" in done.stdout and "accept_changes=clients" in done.stdout, done.stdout
