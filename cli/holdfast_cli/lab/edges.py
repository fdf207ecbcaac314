"""The lab's edges, and the client that talks to them."""

from holdfast_ops import paths

from .. import smoke_test
from ..smoke_test import Client, Edge
from .hosts import Lab

CLIENT = Client(
    paths.CA_FILE,
    {role: paths.TOKENS / role for role in ("read", "write")},
    f"{paths.LAB} status shows which zones respond; docker logs on the zone's host shows why",
)


def of(lab: Lab) -> list[Edge]:
    return [Edge(host.zone, host.region, host.address) for host in lab.hosts if host.serves]


def health(edge: Edge, mode: str) -> str:
    return smoke_test.health(edge, mode, CLIENT)


def serving(lab: Lab) -> str:
    """The names of the regions that have a ready edge, or `no region`."""
    found = of(lab)
    ready = {
        edge.region for edge, state in zip(found, smoke_test.states(found, CLIENT), strict=True) if state == "ready"
    }
    return " and ".join(sorted(ready)) or "no region"


def active_region(lab: Lab) -> str:
    return smoke_test.active_region(of(lab), lab.active_at_first, CLIENT)


def active(lab: Lab) -> list[Edge]:
    region = active_region(lab)
    return [edge for edge in of(lab) if edge.region == region]


def round_trip(lab: Lab) -> str:
    """Write through each zone in turn and read the value through all; returns a note for the step's line."""
    return smoke_test.write_and_read(active(lab), "lab/round trip", CLIENT)
