"""An idle zone causes little traffic on the Redis nodes."""

from __future__ import annotations

import time

from cluster import wait_for
from two_regions import Regions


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
    assert peer_bytes / seconds < 4000
