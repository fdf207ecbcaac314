"""`holdfast health` tells a broken link from a broken node: real nodes with TLS, behind the kernel's packet filter."""

from __future__ import annotations

import json
import signal
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.support.own_network import own_network
from tests.support.service.cluster import USUAL, Cluster, Tls, program
from tests.support.service.pki import authority, certificate
from tests.support.waiting import wait_for

pytestmark = pytest.mark.long
Filter = Callable[..., None]
ADDRESSES = {f"db_g{number}": f"127.0.0.1{number}" for number in (1, 2, 3)}
A, B, C = ADDRESSES.values()
DEPLOYMENT = {"command": "deploy <playbook>", "host": "a1", "names": {A: "a1", B: "b1", C: "c1"}}


class Zones(Cluster):
    """Each node has its own address."""

    def start(self) -> None:
        for name, node in self.nodes.items():
            node.extra = [f"bind 127.0.0.1 {ADDRESSES[name]}"]
            node.start()
        subprocess.run([*program(USUAL), "bootstrap"], env=self.env("cp", NETWORK_TIMEOUT_SEC="10"), check=True)

    def env(self, mode: str, local: str = "db_g1", **extra: str) -> dict[str, str]:
        nodes = ",".join(f"{name}={ADDRESSES[name]}:{node.port}" for name, node in self.nodes.items())
        return super().env(mode, local, NODES=nodes, HOLDFAST_DEPLOYMENT=json.dumps(DEPLOYMENT), **extra)

    def first_problem(self) -> tuple[dict[str, Any], list[dict[str, Any]]]:
        done = subprocess.run([*program(USUAL), "health", "--json"], env=self.env("cp"), capture_output=True)
        assert done.returncode == 3, done
        report = json.loads(done.stdout)
        assert [probe["node"] for probe in report["probes"] if probe["result"]] == ["db_g2"]
        findings, problem = report["findings"], report["problems"][0]
        return findings[problem["cause"]], [findings[index] for index in problem["consequences"]]


@pytest.fixture
def filter_packets() -> Iterator[Filter]:
    with own_network() as apply:
        yield apply


@pytest.fixture
def zones(filter_packets: Filter, tmp_path: Path) -> Iterator[Zones]:
    ca = authority(tmp_path, "ca")
    leaf = certificate(tmp_path, ca, "node", f"IP:127.0.0.1,IP:{A},IP:{B},IP:{C}")
    with Zones(tmp_path, Tls(ca.with_suffix(".crt"), *leaf)) as started:
        yield started


@pytest.mark.parametrize("directions", [("saddr", "daddr"), ("saddr",), ("daddr",)], ids="+".join)
def test_lost_large_packets_are_blamed_on_the_link(
    zones: Zones, filter_packets: Filter, directions: tuple[str, ...]
) -> None:
    filter_packets("ip protocol icmp drop", *(f"ip {end} {B} ip length > 1400 drop" for end in directions))
    cause, consequences = zones.first_problem()
    assert (cause["code"], cause["labels"]) == ("LinkBroken", {"fault": "mtu"})
    assert "a1 and b1" in cause["what"]
    assert {finding["next"] for finding in (cause, *consequences)} == {"deploy playbooks/preflight.yml"}
    if "saddr" in directions:  # a poll's requests are small, and only its replies are large
        assert [finding["code"] for finding in consequences] == ["NodeDown", "QuorumAtRisk"]


def test_a_hung_node_is_not_blamed_on_the_link(zones: Zones) -> None:
    zones.nodes["db_g2"].signal(signal.SIGSTOP)
    cause, _consequences = zones.first_problem()
    assert cause["code"] == "NodeDown"
    assert cause["next"].endswith("docker restart db_g2")


def test_a_silent_host_is_behind_a_cut_link_only_while_another_node_hears_it(
    zones: Zones, filter_packets: Filter
) -> None:
    # Connections to c1 come from b1's address, so an idle app instance stands in for that zone.
    subprocess.run(["ip", "route", "add", "local", C, "dev", "lo", "src", B, "table", "local"], check=True)
    app = zones.run("serve", local="db_g2", launch=USUAL)
    wait_for("serves", app.ready)
    filter_packets(f"ip saddr 127.0.0.1 ip daddr {B} drop")
    # New connections, such as those of `health`, come from this host again.
    subprocess.run(["ip", "route", "del", "local", C, "table", "local"], check=True)
    cause, consequences = zones.first_problem()
    assert (cause["code"], cause["labels"]) == ("LinkBroken", {"fault": "cut"})
    assert [finding["code"] for finding in consequences] == ["NodeDown", "QuorumAtRisk"]

    filter_packets(f"ip saddr {B} drop")
    assert zones.first_problem()[0]["code"] == "NodeDown"
