"""Runs the CP service in the test's process, and reads its registers on the nodes."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Iterator

from holdfast import settings
from holdfast.cp.contract import Condition
from holdfast.cp.service import CpService
from holdfast.nodes.pool import Nodes

from tests.support.service.cluster import Cluster

ABSENT, PRESENT = Condition(False), Condition(True)


@contextlib.contextmanager
def service(cluster: Cluster) -> Iterator[CpService]:
    nodes = Nodes(settings.load(cluster.env("cp")))
    nodes.start()
    try:
        yield CpService(nodes, 5.0)
    finally:
        nodes.stop()


def everywhere(cluster, key, field):
    return [node.client().hget(key, field) for node in cluster.nodes.values()]


def tag(counter):
    return f"00000001.{counter:016x}.{0:028x}"


def future_tag():
    """A tag above every tag written so far."""
    return tag(time.time_ns() // 1_000_000 + 1000)
