"""The filter `upkeep_replacement`: plans the replacement of a host, or refuses it."""

from typing import TypedDict

from ..refusal import Refusal
from ..region.layout import Access, Node, Regions


class HostState(TypedDict):
    """The result of the module upkeep_look, which describes the fields."""

    deployed: bool
    work: str
    restart: str
    control: bool
    recorded: list[str]
    region: str
    nodes: dict[str, str]
    access: dict[str, Access]


class ReplacementPlan(Refusal):
    host: str
    region: str  # empty if the host has no nodes
    nodes: list[str]
    others: list[Node]  # the region's other nodes
    lives: bool  # it is still the old machine, which must be drained before an empty one replaces it
    before: str  # the old machine's address, if the inventory has a new one
    before_ssh: str  # likewise, its SSH host
    asked: str  # another reachable host of the region
    votes: bool  # the region is active


def _not_this_host(host: str, address: str, region: str, nodes: list[str], state: HostState) -> str:
    """Refuses an address that leads to a different deployed host, which would otherwise be drained or overwritten."""
    others = sorted(set(state["recorded"]) - set(nodes))
    if not others and state["region"] in ("", region):
        return ""
    whose = f"has run {', '.join(others)}" if others else f"belongs to region {state['region']}"
    return (
        f"The inventory address of {host}, {address}, leads to a different host, which {whose}. "
        f"Fix ansible_host of {host}"
    )


def upkeep_replacement(
    states: dict[str, HostState], host: str, addresses: dict[str, str], regions: Regions, serving: str
) -> ReplacementPlan:
    """Returns the plan for replacing ``host``.

    ``states`` has the result of upkeep_look for each reachable host. ``serving`` is the active region, or empty.
    """
    region = next((name for name, config in regions.items() if host in [node["host"] for node in config["nodes"]]), "")
    all_nodes = regions[region]["nodes"] if region else []
    nodes = [node for node in all_nodes if node["host"] == host]
    names, others = [node["name"] for node in nodes], [node for node in all_nodes if node["host"] != host]
    neighbours = [node["host"] for node in others if node["host"] in states and states[node["host"]]["nodes"]]
    peer = neighbours[0] if neighbours else ""
    state, address = states[host], addresses[host]

    known = states[peer]["nodes"] if peer else {}
    places = [known[node["name"]].rpartition(":")[0] for node in nodes if node["name"] in known]
    moved = [place for place in places if place not in [node["address"] for node in nodes]]
    access: Access = states[peer].get("access", {}).get(names[0], {}) if moved else {}
    twins = sorted(name for name, other in addresses.items() if other == address and name != host)

    refusal = ""
    if twins:
        refusal = (
            f"{host} and {', '.join(twins)} share the address {address} in the inventory. Give {host} its own address"
        )
    elif nodes and any(node["address"] != address for node in nodes):
        refusal = (
            f"regions has the nodes of {host} at {nodes[0]['address']}, but its address is {address}. "
            "Set the new address in both places and for its edge"
        )
    elif wrong := _not_this_host(host, address, region, names, state):
        refusal = wrong
    elif nodes and not serving:
        refusal = (
            "No region is active, so its node could not be repopulated. "
            "Activate one first with runbooks/open_region.yml"
        )
    elif region and region == serving and not peer:
        refusal = (
            f"No other host of the active region {region} is reachable, so its nodes could not be repopulated. "
            "Start one first"
        )
    return {
        "host": host,
        "region": region,
        "nodes": names,
        "others": others,
        "lives": state["deployed"] and state["work"] != "replace",
        "before": moved[0] if moved else "",
        "before_ssh": access.get("ssh", moved[0]) if moved else "",
        "asked": peer,
        "votes": bool(region) and region == serving,
        "refusal": refusal,
    }


def replacement_steps(plan: ReplacementPlan, address: str, only_here: list[str]) -> list[str]:
    """The plan as lines for the confirmation prompt. ``only_here`` describes the data that no other host has."""
    host, nodes, steps = plan["host"], ", ".join(plan["nodes"]), []
    if plan["lives"] and nodes:
        steps.append(
            f"{host} is still the old machine, and running: drain its app instances, its edge and {nodes}, then stop"
        )
    elif plan["lives"]:
        steps.append(
            f"{host} is still the old machine, and running: it is left unchanged; "
            "power it off and put the empty host in its place"
        )
    else:
        if plan["before"]:
            steps.append(f"take the old {host} out of service, if it still runs at {plan['before']}")
        steps.append(f"deploy {host} on the empty host at {address} and update the other hosts")
    if plan["votes"]:
        others = ", ".join(node["name"] for node in plan["others"])
        steps.append(
            f"until {nodes} votes again, {others} serve without it; if one more fails, CP mode may lose quorum"
        )
    loss = "lost with the old machine unless you copy it first" if plan["lives"] else "gone with the old machine"
    return steps + [f"{loss}: {data}" for data in only_here]


FILTERS = {"upkeep_replacement": upkeep_replacement, "replacement_steps": replacement_steps}
