"""Reads a node's guard."""

from __future__ import annotations

from holdfast.nodes.guard import Guard

from tests.support.service.cluster import Cluster


def guard(cluster: Cluster, name: str) -> Guard:
    fields = ("state", "region", "node", "region_epoch", "membership_epoch", "incarnation")
    found = Guard.from_fields(cluster.nodes[name].client().hmget("holdfast:guard", *fields))
    assert found is not None
    return found
