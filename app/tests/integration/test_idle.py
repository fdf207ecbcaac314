"""An idle zone causes little traffic."""

from __future__ import annotations

import gzip
import time
from dataclasses import replace

import pytest

from holdfast import settings
from holdfast.nodes.poll import _FIELDS, RegionNodes
from holdfast.nodes.status import Status

from tests.support.service.cluster import Cluster
from tests.support.service.two_regions import Regions
from tests.support.waiting import wait_for


def test_an_idle_zone_sends_few_packets_and_reads_little_of_the_other_region(regions: Regions) -> None:
    app = regions.west.run("serve", "ap", "db_g1")
    regions.west.run("replicate", "ap", "db_g1")
    wait_for("caught up", lambda: app.metric('data_staleness_known{node="db_g2"}'))
    own, peer = regions.west.nodes["db_g1"].client(), regions.east.nodes["db_g1"].client()
    # Poll for heartbeats on a third node, so that the test's own requests are not counted.
    other = regions.west.nodes["db_g3"].client()

    def counted() -> tuple[float, int, int]:
        return (
            time.monotonic(),
            own.info("stats")["total_reads_processed"],
            peer.info("stats")["total_net_output_bytes"],
        )

    def heartbeats(count: int) -> None:
        for _ in range(count):
            last = other.get("holdfast:heartbeat")
            wait_for("a heartbeat", lambda last=last: other.get("holdfast:heartbeat") != last)

    heartbeats(1)
    before = counted()
    heartbeats(3)
    seconds, packets, peer_bytes = (now - then for now, then in zip(counted(), before, strict=True))
    # Expected each second: a node poll from each process, the replicator's region poll, two replication heartbeats per
    # source zone, and the replica's ACK.
    assert packets / seconds < 15
    assert peer_bytes / seconds < 1200


@pytest.mark.parametrize("command", ["serve", "replicate"])
def test_metrics_are_compressed_on_request(shared: Cluster, command: str) -> None:
    app = shared.run(command, "ap")
    reply = app.request("GET", "/metrics", headers={"Accept-Encoding": "gzip"})
    assert reply.headers["Content-Encoding"] == "gzip"
    assert b"\nholdfast_data_format " in gzip.decompress(reply.body)
    assert app.metric("holdfast_data_format")


def polled_both_ways(region: Cluster) -> Status:
    """Check that the script and the plain commands agree on db_g1, and return its status."""
    config = settings.load_nodes(region.env("cp"))
    with RegionNodes({"db_g1": config.nodes["db_g1"]}, config.redis, 10) as nodes:

        def poll(**how: bool) -> Status:
            status = nodes.poll(**how).wait()["db_g1"]
            return replace(status, clock_ms=status.clock_ms and status.clock_ms // 10_000)

        wait_for("equal polls between two changes of the offset", lambda: poll() == poll(compact=True))
        full, brief = poll(), poll(brief=True, compact=True)
    assert (brief.role, brief.guard, brief.reason) == (full.role, full.guard, full.reason)
    return full


def test_a_compact_poll_equals_a_plain_one_on_healthy_full_dead_and_disconnected_nodes(regions: Regions) -> None:
    node, replica = regions.west.nodes["db_g1"], regions.east.nodes["db_g1"].client()
    primary = node.client()
    for number, field in enumerate(_FIELDS):
        primary.hsetnx("holdfast:guard", field, "1 2" if field == "no_lease" else number)
    primary.set("holdfast:heartbeat", 5)
    regions.in_step()
    assert polled_both_ways(regions.west).no_lease == (1, 2)
    assert polled_both_ways(regions.east).link == "up"
    primary.config_set("maxmemory", 1)
    assert polled_both_ways(regions.west).fault

    node.kill()
    assert not polled_both_ways(regions.west).reachable
    wait_for("the link is down", lambda: replica.info("replication")["master_link_status"] == "down")
    assert polled_both_ways(regions.east).guard is None
    replica.config_set("replica-serve-stale-data", "yes")
    assert polled_both_ways(regions.east).guard is not None
