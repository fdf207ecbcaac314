"""Preflight checks for the name servers."""

import ipaddress
import re
from collections.abc import Iterable, Mapping, Sequence
from typing import TypedDict

NAME = re.compile(r"[A-Za-z0-9_.-]+$")
#: Lower case, as gdnsd writes addresses, because health results are matched to edges by the address text.
IPV6 = re.compile(r"(?=.*:)[0-9a-f:]+$")


class Observation(TypedDict):
    server: str
    answers: bool


def _is_valid_edge(edge: object) -> bool:
    if not isinstance(edge, Mapping) or "zone" not in edge:
        return False
    if isinstance(edge["zone"], bool):  # YAML's unquoted yes, no, on and off
        return False
    try:
        ipaddress.IPv4Address(str(edge.get("address")))
    except ValueError:
        return False
    patterns = {"zone": NAME, "host": NAME, "address6": IPV6}
    return all(pattern.match(str(edge[key])) for key, pattern in patterns.items() if key in edge)


def dns_invalid_edges(edges: Iterable[object]) -> list[object]:
    """An edge needs `zone` and an IPv4 `address`. `host` and `address6` are optional."""
    return [edge for edge in edges if not _is_valid_edge(edge)]


def dns_port_conflicts(listeners: Iterable[str], address: str) -> list[str]:
    """The lines of `ss` for other programs that occupy port 53 of `address`."""
    addresses = rf"{re.escape(address)}|0\.0\.0\.0|\*|\[::\]"
    return [line for line in listeners if '"gdnsd"' not in line and re.search(rf" ({addresses})(%\w+)?:53 ", line)]


def dns_stuck_servers(observations: Iterable[Observation], updatable: Sequence[str]) -> list[str]:
    """The servers that answer queries but cannot be updated, and so would keep sending clients to the old region."""
    return [one["server"] for one in observations if one["answers"] and one["server"] not in updatable]


FILTERS = {
    "dns_invalid_edges": dns_invalid_edges,
    "dns_port_conflicts": dns_port_conflicts,
    "dns_stuck_servers": dns_stuck_servers,
}
