"""What replacing a host comes to: whether its machine is the old one still, where the old one was, and what speaks against it."""

from __future__ import annotations

from typing import Any

Node = dict[str, Any]


def _not_this_host(host: str, address: str, region: str, nodes: list[str], look: dict[str, Any]) -> str:
    """An address that leads to a host with another one's nodes: it would be drained, or made into this one."""
    others = sorted(set(look["recorded"]) - set(nodes))
    if not others and look["region"] in ("", region):
        return ""
    whose = f"has run {', '.join(others)}" if others else f"belongs to region {look['region']}"
    return f"The inventory address of {host}, {address}, leads to a different host, which {whose}. Fix ansible_host of {host}"


def upkeep_replacement(
    told: dict[str, dict[str, Any]], host: str, addresses: dict[str, str], regions: dict[str, dict[str, list[Node]]], serving: str
) -> dict[str, Any]:
    """Of the host that is replaced:

    - ``region`` and its ``nodes``; empty for one without any. ``others``: the region's other nodes
    - ``lives``: the old machine is there still, so it has to leave before an empty one can come
    - ``before``: the old machine's address, where the inventory has a new one. ``before_ssh``: its SSH host
    - ``asked``: another host of its region that answers. ``votes``: whether its region is the one that serves
    - ``refusal``: cause and cure; empty if nothing speaks against it

    ``told``: what upkeep_look found on each host that answers. ``serving``: the region that the nodes know to serve, or nothing.
    """
    region = next((name for name, held in regions.items() if host in [node["host"] for node in held["nodes"]]), "")
    all_nodes = regions[region]["nodes"] if region else []
    nodes = [node for node in all_nodes if node["host"] == host]
    names, others = [node["name"] for node in nodes], [node for node in all_nodes if node["host"] != host]
    neighbours = [node["host"] for node in others if node["host"] in told and told[node["host"]]["nodes"]]
    asked = neighbours[0] if neighbours else ""
    look, address = told[host], addresses[host]

    known = told[asked]["nodes"] if asked else {}
    places = [known[node["name"]].rpartition(":")[0] for node in nodes if node["name"] in known]
    moved = [place for place in places if place not in [node["address"] for node in nodes]]
    access = told[asked].get("access", {}).get(names[0], {}) if moved else {}
    twins = sorted(name for name, other in addresses.items() if other == address and name != host)

    refusal = ""
    if twins:
        refusal = f"{host} and {', '.join(twins)} share the address {address} in the inventory. Give {host} its own address"
    elif nodes and any(node["address"] != address for node in nodes):
        refusal = (
            f"regions has the nodes of {host} at {nodes[0]['address']}, but its address is {address}. "
            "Set the new address in both places and for its edge"
        )
    elif wrong := _not_this_host(host, address, region, names, look):
        refusal = wrong
    elif nodes and not serving:
        refusal = "No region is active, so its node could not be repopulated. Activate one first with runbooks/open_region.yml"
    elif region and region == serving and not asked:
        refusal = f"No other host of the active region {region} is reachable, so its nodes could not be repopulated. Start one first"
    return {
        "host": host,
        "region": region,
        "nodes": names,
        "others": others,
        "lives": look["deployed"] and look["work"] != "replace",
        "before": moved[0] if moved else "",
        "before_ssh": access.get("ssh", moved[0]) if moved else "",
        "asked": asked,
        "votes": bool(region) and region == serving,
        "refusal": refusal,
    }


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"upkeep_replacement": upkeep_replacement}
