"""Decisions about a host's Redis nodes, such as which vote and whom they replicate.

`nodes` comes from the module redis_node_facts.
"""

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, TypedDict

from holdfast.nodes.guard import RECOVERING, VOTING

if TYPE_CHECKING:  # slow to import
    from .vault.rotation import StoreResult

Nodes = Sequence[Mapping[str, Any]]


class ActiveRegion(TypedDict):
    epoch: int
    region: str


def roles(nodes: Nodes, standby: bool) -> dict[str, str]:
    """Each node's replication role: live, else recorded, else the inventory's.

    A deployment therefore never undoes a failover.
    """
    known = {node["name"]: node["role"] or node["recorded_role"] for node in nodes}
    default = "replica" if standby else "primary"
    return {name: role if role in ("primary", "replica") else default for name, role in known.items()}


def voting(nodes: Nodes) -> list[str]:
    return [node["name"] for node in nodes if node["state"] in VOTING]


def has_voters(report: Mapping[str, Any]) -> bool:
    """Whether any node of the region votes, according to `holdfast bootstrap --check`."""
    return any(node["state"] in VOTING for node in report["nodes"].values())


def active_regions(nodes: Nodes) -> list[ActiveRegion]:
    """The active region according to each guard that knows it. A replica has its primary's guard."""
    informed = [node for node in nodes if node["state"] in (*VOTING, RECOVERING) and node["region_epoch"] is not None]
    return [{"epoch": node["region_epoch"], "region": node["region"]} for node in informed]


def unused(nodes: Nodes) -> bool:
    """Whether every node runs without a guard, or has never run on this host. An unreadable node counts as in use."""
    return all(
        (node["state"], node["region"], node["region_epoch"]) == ("", "", None)
        if node["running"]
        else node["recorded_role"] is None
        for node in nodes
    )


def moved_primaries(nodes: Nodes, other_region: Nodes) -> Nodes:
    """The inventory entries of the primaries that this host's replicas still follow at another address."""
    followed = {node["name"]: node["primary"] for node in nodes}
    return [
        primary
        for primary in other_region
        if followed.get(primary["name"]) not in (None, f"{primary['address']}:{primary['port']}")
    ]


def rotated_users(store: "StoreResult") -> list[dict[str, str]]:
    """The ACL users whose password has changed, from the result of the action rotation_store."""
    secrets = {user: f"redis_node_{user}_password" for user in ("service", "operator", "replica")}
    old = store["retired"]
    return [
        {"name": user, "old": old[secret], "new": store["given"][secret]}
        for user, secret in secrets.items()
        if secret in old
    ]


FILTERS = {
    "node_roles": roles,
    "nodes_voting": voting,
    "has_voters": has_voters,
    "nodes_active_regions": active_regions,
    "nodes_unused": unused,
    "moved_primaries": moved_primaries,
    "rotated_users": rotated_users,
}
