"""Whether new memory limits fit a host and its running nodes. All sizes are in bytes."""

from collections.abc import Iterator, Sequence
from typing import TypedDict

from .risks import Risk

#: The share of a limit at which NodeMemoryNearlyFull fires.
NEARLY_FULL = 0.85
#: What docs/sizing.md plans for everything but the nodes.
OTHER_MEMORY = 2 << 30
#: The kernel and firmware keep part of a server's nominal memory.
USABLE = 0.9


class Node(TypedDict):
    name: str
    data: int  # without the replication backlog
    resident: int
    maxmemory: int  # both deployed limits include the backlog
    container: int


def _size(count: int) -> str:
    return f"{count} bytes ({count / 2**20:.0f} MiB)"


def _problems(node: Node, share: int, maxmemory: int, container: int, backlog: int) -> Iterator[str]:
    data_limit = f"redis_node_maxmemory_bytes would be {_size(maxmemory)}"
    container_limit = f"redis_node_memory_limit_bytes would be {_size(container)}"
    raised, shrunk = maxmemory + backlog > node["maxmemory"], container + backlog < node["container"]
    if maxmemory + backlog < node["maxmemory"] and node["data"] > maxmemory * NEARLY_FULL:
        yield f"{data_limit}, but {node['name']} holds {_size(node['data'])}, so it would soon refuse writes."
    if raised and maxmemory + backlog > share:
        yield f"{data_limit}, plus a backlog of {_size(backlog)}, but this host has {_size(share)} for each node."
    if shrunk and node["resident"] > (container + backlog) * NEARLY_FULL:
        yield f"{container_limit}, but {node['name']} uses {_size(node['resident'])}, so the kernel would kill it."
    elif (raised or shrunk) and container <= maxmemory:
        yield f"{container_limit}, which must exceed redis_node_maxmemory_bytes, or the kernel kills a full node."


def risks(nodes: Sequence[Node], host: int, maxmemory: int, container: int, backlog: int) -> list[Risk]:
    found = (
        problem for node in nodes for problem in _problems(node, host // len(nodes), maxmemory, container, backlog)
    )
    return [Risk(kind="memory", message=problem) for problem in dict.fromkeys(found)]


def shortage(host: int, nodes: int, maxmemory: int, backlog: int) -> str:
    """A warning if the host has less memory than docs/sizing.md asks for, and otherwise an empty string."""
    planned = nodes * (2 * maxmemory + backlog) + OTHER_MEMORY
    if host >= planned * USABLE:
        return ""
    return (
        f"has {host / 2**30:.1f} GiB of memory, but docs/sizing.md asks for {planned / 2**30:.1f} GiB. The kernel may "
        "kill a full node during an AOF rewrite. Add memory, or lower redis_node_maxmemory_bytes."
    )


FILTERS = {"memory_risks": risks, "memory_shortage": shortage}
