"""Rejects inventory edits that would change the quorum membership, or the region that a host's data belongs to."""

from collections import Counter
from typing import Any

from holdfast.nodes.guard import VOTING
from holdfast.nodes.status import majority

Hosts = dict[str, dict[str, Any]]


def _known(hosts: Hosts, given: list[str]) -> tuple[list[str], str]:
    """Returns the region's deployed nodes, and the source of that list. It is empty before the first deployment.

    The newest guard has the list. Guards of older releases lack it, and then the most common list in the hosts' app
    settings is used.
    """
    guards = [guard for host in hosts.values() for guard in host["said"]["guards"].values() if guard.get("nodes")]
    if guards:
        latest = max(guards, key=lambda guard: (guard["region_epoch"], guard["membership_epoch"]))
        return latest["nodes"], "according to their guards"
    lists = Counter(tuple(host["said"]["nodes"]) for host in hosts.values() if host["said"]["nodes"])
    # On a tie, prefer the inventory's list: the other comes from hosts that missed a run.
    commonest = max(lists, key=lambda one: (lists[one], list(one) == given), default=())
    return list(commonest), "according to the service's settings"


def _changed_nodes(region: str, hosts: Hosts) -> list[str]:
    given = sorted({node["name"] for host in hosts.values() for node in host["nodes"]})
    deployed, source = _known(hosts, given)
    added, removed = sorted(set(given) - set(deployed)), sorted(set(deployed) - set(given))
    if not deployed or not (added or removed):
        return []
    changes = [f"adds {', '.join(added)}"] if added else []
    changes += [f"leaves out {', '.join(removed)}"] if removed else []
    return [
        f"{region}: the inventory {' and '.join(changes)}; {source} the nodes are {', '.join(deployed)}. "
        "An edit alone cannot change membership: "
        f"a quorum of the new nodes could miss acknowledged writes. Revert the nodes of {region} in regions, "
        "or run runbooks/change_zones.yml, which changes them one at a time"
    ]


def _moved(name: str, host: dict[str, Any]) -> list[str]:
    """Refuses a host that holds another region's data, or runs a node that the inventory places on another host."""
    was, region = host["said"]["region"], host["region"]
    if was and was != region:
        return [
            f"{name} was deployed in region {was}, but the inventory has it in {region}. Revert that edit; "
            "to move a host to another region, reinstall it first"
        ]
    homes = {node["name"]: node["host"] for node in host["nodes"]}
    return [
        f"{node} runs on {name}, but the inventory has it on {homes[node]}, where it would start without its data. "
        f"Revert that edit; or, to start it there and repair it from its peers, first stop it on {name}: "
        f"docker stop {node}"
        for node in host["said"]["guards"]
        if homes.get(node, name) != name
    ]


def _removed_region(region: str, hosts: Hosts) -> list[str]:
    """Refuses to remove the other region unless this one is active: a lone region no longer checks whether the other
    was promoted.
    """
    if not any(host["said"]["peers"] and not host["others"] for host in hosts.values()):
        return []
    guards = {node: guard for host in hosts.values() for node, guard in host["said"]["guards"].items()}
    idle = [
        n
        for n, guard in guards.items()
        if not (guard and guard["state"] in VOTING and guard["region"] == region and guard["confirmed"])
    ]
    names = {node["name"] for host in hosts.values() for node in host["nodes"]}
    if guards and (not idle or len(guards) - len(idle) >= majority(len(names))):
        return []
    return [
        f"The inventory now has only the region {region}, but {', '.join(idle) or 'no node'} in {region} does not "
        "vote, so the removed region may be the active one. "
        f"Add it back, and remove it once the nodes of {region} vote (holdfast region status)"
    ]


def region_edits(hosts: Hosts, changes_nodes: bool = False) -> list[str]:
    """One line with the cause and fix for each forbidden edit.

    ``hosts`` has, by name: the inventory's ``region``, ``nodes`` and ``others`` (the other region's nodes), and
    ``said``, the result of region_recorded. ``changes_nodes`` is true in the runbook change_zones.
    """
    if not changes_nodes and any(host["said"].get("changing") for host in hosts.values()):
        return ["A zone change is in progress. Finish or roll it back with runbooks/change_zones.yml first"]
    refusals = [line for name, host in hosts.items() for line in _moved(name, host)]
    for region in sorted({host["region"] for host in hosts.values()}):
        here = {
            name: host
            for name, host in hosts.items()
            if host["region"] == region and host["said"]["region"] in ("", region)
        }
        refusals += ([] if changes_nodes else _changed_nodes(region, here)) + _removed_region(region, here)
    return refusals


FILTERS = {"region_edits": region_edits}
