"""What an edit of the inventory must not change: of which nodes majorities are counted, and whose region a host's data is."""

from __future__ import annotations

import sys
from collections import Counter
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "app/src"))

from holdfast.nodes.guard import VOTING
from holdfast.nodes.status import majority

Hosts = dict[str, dict[str, Any]]


def _known(hosts: Hosts, given: list[str]) -> tuple[list[str], str]:
    """(the region's nodes, who says so); none before the first deploy.

    The latest guard has them recorded. Nodes of an older release have no record: then it is what most hosts started the service with.
    """
    guards = [guard for host in hosts.values() for guard in host["said"]["guards"].values() if guard.get("nodes")]
    if guards:
        latest = max(guards, key=lambda guard: (guard["region_epoch"], guard["membership_epoch"]))
        return latest["nodes"], "according to their guards"
    lists = Counter(tuple(host["said"]["nodes"]) for host in hosts.values() if host["said"]["nodes"])
    # Of two that are as frequent, the inventory's: the other one is that of hosts that missed a run.
    commonest = max(lists, key=lambda one: (lists[one], list(one) == given), default=())
    return list(commonest), "according to the service's settings"


def _other_nodes(region: str, hosts: Hosts) -> list[str]:
    given = sorted({node["name"] for host in hosts.values() for node in host["nodes"]})
    held, who = _known(hosts, given)
    more, less = sorted(set(given) - set(held)), sorted(set(held) - set(given))
    if not held or not (more or less):
        return []
    said = [f"adds {', '.join(more)}"] if more else []
    said += [f"leaves out {', '.join(less)}"] if less else []
    return [
        f"{region}: the inventory {' and '.join(said)}; {who} the nodes are {', '.join(held)}. An edit alone cannot change membership: "
        f"a quorum of the new nodes could miss acknowledged writes. Revert the nodes of {region} in regions, "
        "or run runbooks/change_zones.yml, which changes them one at a time"
    ]


def _moved(name: str, host: dict[str, Any]) -> list[str]:
    """A host with another region's data, or with a node that the inventory has elsewhere."""
    was, region = host["said"]["region"], host["region"]
    if was and was != region:
        return [
            f"{name} was deployed in region {was}, but the inventory has it in {region}. Revert that edit; "
            "to move a host to another region, reinstall it first"
        ]
    homes = {node["name"]: node["host"] for node in host["nodes"]}
    return [
        f"{node} runs on {name}, but the inventory has it on {homes[node]}, where it would start without its data. "
        f"Revert that edit; or, to start it there and repair it from its peers, first stop it on {name}: docker stop {node}"
        for node in host["said"]["guards"]
        if homes.get(node, name) != name
    ]


def _left_alone(region: str, hosts: Hosts) -> list[str]:
    """Where there is no other region, whoever can vote does so, and asks nobody whether the other one was promoted."""
    if not any(host["said"]["peers"] and not host["others"] for host in hosts.values()):
        return []
    guards = {node: guard for host in hosts.values() for node, guard in host["said"]["guards"].items()}
    idle = [
        n for n, guard in guards.items() if not (guard and guard["state"] in VOTING and guard["region"] == region and guard["confirmed"])
    ]
    names = {node["name"] for host in hosts.values() for node in host["nodes"]}
    if guards and (not idle or len(guards) - len(idle) >= majority(len(names))):
        return []
    return [
        f"The inventory now has only the region {region}, but {', '.join(idle) or 'no node'} in {region} does not vote, so the removed "
        f"region may be the active one. Add it back, and remove it once the nodes of {region} vote (holdfast region status)"
    ]


def region_edits(hosts: Hosts, changes_nodes: bool = False) -> list[str]:
    """Cause and cure of each edit that must not be, a line each.

    ``hosts``: by name. Of the inventory: ``region``, its ``nodes``, and ``others``, the other region's; ``said``: that of region_recorded.
    ``changes_nodes``: the run is that of the runbook for it.
    """
    if not changes_nodes and any(host["said"].get("changing") for host in hosts.values()):
        return ["A zone change is in progress. Finish or roll it back with runbooks/change_zones.yml first"]
    refusals = [line for name, host in hosts.items() for line in _moved(name, host)]
    for region in sorted({host["region"] for host in hosts.values()}):
        here = {name: host for name, host in hosts.items() if host["region"] == region and host["said"]["region"] in ("", region)}
        refusals += ([] if changes_nodes else _other_nodes(region, here)) + _left_alone(region, here)
    return refusals


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"region_edits": region_edits}
