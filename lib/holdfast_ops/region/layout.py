"""Where a region's nodes and edges are: the planners' view of the inventory variable `regions`."""

from collections.abc import Mapping
from typing import TypedDict


class PlacedNode(TypedDict):
    name: str
    host: str  # the inventory name


class Node(PlacedNode):
    address: str
    port: int


class Edge(TypedDict):
    zone: str | int
    host: str
    address: str


class Region(TypedDict):
    nodes: list[Node]
    edges: list[Edge]


class Access(TypedDict, total=False):
    """How to reach a node's host, if not at the node's address."""

    ssh: str
    public_address: str


Regions = Mapping[str, Region]
