"""Plans which nodes join and leave, by comparing the inventory with the hosts' deployed configuration."""

from typing import NotRequired, TypedDict

from holdfast.nodes.status import majority

from ..redis_nodes import ActiveRegion
from ..refusal import Refusal
from .layout import Access, Node, Region, Regions

#: Region -> node -> address:port.
Endpoints = dict[str, dict[str, str]]


class ChangeMarker(TypedDict, total=False):
    """What hosts store while a change is unfinished. Empty otherwise."""

    changing: list[str]  # the nodes that join or leave
    places: Endpoints
    left: list[str]  # the departing nodes that have handed over their data
    access: dict[str, dict[str, Access]]  # by region and node


class HostReport(TypedDict):
    """What is deployed on a host."""

    region: str
    nodes: dict[str, str]  # node -> address:port
    access: NotRequired[dict[str, Access]]
    serving: list[ActiveRegion]  # according to each of its nodes
    note: ChangeMarker


class MembershipPlan(Refusal):
    begun: bool  # this resumes an unfinished change
    serving: str  # the active region
    asked: str  # the host that runs the change
    wanted: list[str]  # the nodes afterwards
    leaving: list[str]
    without: list[str]  # the departing nodes that are lost, or have already left
    leaving_hosts: dict[str, str]  # address -> a host of its region whose SSH settings to use
    ssh_hosts: dict[str, str]  # public address -> SSH host
    during: Regions  # includes the departing nodes
    after: Regions
    note: ChangeMarker
    lines: list[str]


def _endpoint(node: Node) -> str:
    return f"{node['address']}:{node['port']}"


def _known(hosts: dict[str, HostReport]) -> Endpoints:
    """The nodes' addresses according to the hosts' app settings and the marker of an unfinished change."""
    known: Endpoints = {}
    for host in hosts.values():
        for region, endpoints in (*host["note"].get("places", {}).items(), (host["region"], host["nodes"])):
            known.setdefault(region, {}).update(endpoints)
    return known


def _access(hosts: dict[str, HostReport]) -> dict[str, dict[str, Access]]:
    """Region -> node -> ``ssh`` and ``public_address`` of its host, where they differ from the node's address."""
    access: dict[str, dict[str, Access]] = {}
    for host in hosts.values():
        for region, nodes in (*host["note"].get("access", {}).items(), (host["region"], host.get("access", {}))):
            if nodes:
                access.setdefault(region, {}).update(nodes)
    return access


def _with_leaving(region: Region, endpoints: dict[str, str], access: dict[str, Access], leaving: list[str]) -> Region:
    """Returns the region with its departing nodes added.

    A host that is no longer in the inventory is named by its public address, because both regions may use the same
    private one.
    """
    homes, nodes = {node["address"]: node["host"] for node in region["nodes"]}, list(region["nodes"])
    for name in leaving:
        address, _, port = endpoints[name].rpartition(":")
        host = homes.get(address) or access.get(name, {}).get("public_address", address)
        nodes.append({"name": name, "host": host, "address": address, "port": int(port)})
    return {**region, "nodes": nodes}


def _refusal(regions: Regions, known: Endpoints, wanted: set[str], changing: set[str], begun: bool) -> str:
    if len(wanted) < 3 or len(wanted) % 2 == 0:
        return (
            f"The inventory has {len(wanted)} nodes. Use 3, 5 or 7: "
            "fewer tolerate no failure, and an even number adds no tolerance"
        )
    for name, region in regions.items():
        if changing - wanted - set(known.get(name, {})):
            return f"{name} was never deployed. Change the zones first, then add that region with playbooks/site.yml"
        for node in region["nodes"]:
            if not begun and (was := known.get(name, {}).get(node["name"], _endpoint(node))) != _endpoint(node):
                return (
                    f"{node['name']} of {name} is at {was}, but the inventory has it at {_endpoint(node)}. "
                    "Remaining nodes must keep their address. "
                    "In a single-file inventory, give each host the number of its node: node_number: 3 for db_g3"
                )
    if not changing:
        return (
            f"The inventory already matches the running nodes: {', '.join(sorted(wanted))}. "
            "Add or remove zones, then run again"
        )
    return "" if wanted - changing else "No node would stay. Replace some of them first, and the rest in a second run"


def _lines(wanted: set[str], changing: set[str], hosts: list[str], without: list[str]) -> list[str]:
    groups = [
        ("join one at a time, each voting only after a full sync", changing & wanted),
        ("leave one at a time; their data is saved on their hosts", changing - wanted),
        ("drained first; clients that use these addresses must already have moved", hosts),
        ("GIVEN UP, along with any AP writes that only they have", without),
        (f"the resulting nodes; CP survives the loss of {len(wanted) - majority(len(wanted))}", wanted),
    ]
    return [f"{', '.join(sorted(names))}: {what}" for what, names in groups if names]


def membership_plan(hosts: dict[str, HostReport], regions: Regions, gone: list[str]) -> MembershipPlan | Refusal:
    """Returns the plan with an empty ``refusal``, or only a ``refusal``.

    ``gone`` lists the addresses of departing hosts that are permanently lost.
    """
    reports = [one for host in hosts.values() for one in host["serving"]]
    serving = max(reports, key=lambda one: one["epoch"])["region"] if reports else ""
    if serving not in regions:
        return {
            "refusal": (
                "No region of the inventory is active. "
                "For a first deployment use playbooks/site.yml, which accepts any zones"
            )
        }
    known, wanted = _known(hosts), {node["name"] for node in regions[serving]["nodes"]}
    noted = {name for host in hosts.values() for name in host["note"].get("changing", [])}
    changing = noted.union(*(wanted ^ set(host["nodes"]) for host in hosts.values() if host["nodes"]))
    if refusal := _refusal(regions, known, wanted, changing, bool(noted)):
        return {"refusal": refusal}
    leaving, access = sorted(changing - wanted), _access(hosts)
    during = {
        name: _with_leaving(region, known.get(name, {}), access.get(name, {}), leaving)
        for name, region in regions.items()
    }
    outside = {
        n["host"]: one["nodes"][0]["host"] for one in during.values() for n in one["nodes"] if n["host"] not in hosts
    }
    if unknown := sorted(set(gone) - set(outside)):
        return {
            "refusal": (
                f"gone names {unknown[0]}, which is not a departing host. Departing hosts: "
                f"{', '.join(outside) or 'none'}"
            )
        }
    without = [node["name"] for node in during[serving]["nodes"] if node["host"] in gone]
    # The departing nodes that have already handed over their data. An interrupted run may have removed them.
    left = [name for name in leaving if any(name in host["note"].get("left", []) for host in hosts.values())]
    reached = {address: like for address, like in outside.items() if address not in gone}
    staying = [node["host"] for node in regions[serving]["nodes"] if node["name"] not in changing]
    endpoints = {name: {node["name"]: _endpoint(node) for node in region["nodes"]} for name, region in during.items()}
    return {
        "refusal": "",
        "begun": bool(noted),
        "serving": serving,
        # prefer a host where the service is deployed
        "asked": max(staying, key=lambda name: bool(hosts[name]["nodes"])),
        "wanted": sorted(wanted),
        "leaving": leaving,
        "without": sorted({*without, *left}),
        "leaving_hosts": reached,
        "ssh_hosts": {one["public_address"]: one["ssh"] for nodes in access.values() for one in nodes.values()},
        "during": during,
        "after": regions,
        "note": {"changing": sorted(changing), "places": endpoints, "left": left, "access": access},
        "lines": _lines(wanted, changing, list(reached), without),
    }


FILTERS = {"membership_plan": membership_plan}
