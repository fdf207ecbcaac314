"""Replicators that collect expired keys after a second."""

from __future__ import annotations

from tests.support.service.cluster import App, Cluster
from tests.support.service.two_regions import NAMES

SETTINGS = {"DATA_FORMAT": "2", "EXPIRY_GRACE_SEC": "1", "NETWORK_TIMEOUT_SEC": "5"}
MODES = ("cp", "ap")


def replicators(cluster: Cluster, names: tuple[str, ...] = NAMES) -> list[App]:
    return [cluster.run("replicate", "ap", name, **SETTINGS) for name in names]


def stored(cluster: Cluster) -> set[str]:
    return {key.decode() for node in cluster.nodes.values() for key in node.client().keys("[ac]p:*")}
