"""May a part be taken out of service, or back in, and which containers is it? Pure: no I/O, no clock."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass
from typing import Any

from ..health.judge import ZONES
from ..nodes.status import majority
from .figures import READY, STOPPED, VOTES, Look


class Refused(Exception):
    """Cause and cure."""


@dataclass(frozen=True, slots=True)
class Plan:
    """``replicas``: containers of the service, replicators as well. Either list may be empty."""

    host: str
    nodes: tuple[str, ...]
    replicas: tuple[str, ...]

    def as_json(self) -> dict[str, Any]:
        return asdict(self)


def take_out(part: str, looks: Mapping[str, Look | None]) -> Plan:
    """Raises Refused."""
    plan, look = _named(part, looks)
    if all(look.states[name] == STOPPED for name in (*plan.nodes, *plan.replicas)):
        raise Refused(f"{part} is already out of service. Use -e back={part} to return it")
    if not look.serves:
        raise Refused(f"{look.region} is not the active region, so {part} does not affect clients. See holdfast health")
    region = {host: seen for host, seen in looks.items() if seen is not None and seen.region == look.region}
    if plan.nodes:
        voting = [f"{h}/{n}" for h, seen in region.items() for n, state in seen.states.items() if state == VOTES]
        left = [node for node in voting if node not in [f"{plan.host}/{name}" for name in plan.nodes]]
        if len(left) < majority(len(look.ways)):
            raise Refused(
                f"Without {part}, {look.region} would have no quorum of its {len(look.ways)} nodes (still voting: "
                f"{', '.join(left) or 'none'}). Start the other nodes first; see holdfast health"
            )
    for face in ("cp", "ap"):
        if not any(name.startswith(f"app_{face}_") for name in plan.replicas):
            continue
        # READY is what an edge says of its zone's replicas: where the edge does not answer, none counts.
        ready = [
            f"{host}/{name}"
            for host, seen in region.items()
            for name, state in seen.states.items()
            if name.startswith(f"app_{face}_") and state == READY and (host != plan.host or name not in plan.replicas)
        ]
        if not ready:
            raise Refused(
                f"Without {part}, no {face} app instance would be ready in {look.region}. Start another one first: "
                f"{ZONES} --tags app"
            )
    return plan


def take_back(part: str, looks: Mapping[str, Look | None]) -> Plan:
    """Raises Refused."""
    plan, look = _named(part, looks)
    if not any(look.states[name] == STOPPED for name in (*plan.nodes, *plan.replicas)):
        raise Refused(f"{part} is not out of service: all its containers are running")
    return plan


def _named(part: str, looks: Mapping[str, Look | None]) -> tuple[Plan, Look]:
    """A host as a whole, or one container of it."""
    host, _, name = part.partition("/")
    if host not in looks:
        raise Refused(f"Unknown host {host}. Give <host> or <host>/<container>; hosts are {', '.join(looks)}")
    look = looks[host]
    if look is None:
        raise Refused(f"{host} did not report its containers. Run `ssh {host} sudo holdfast slow` to see why")
    nodes = tuple(sorted(one for one in look.states if one.startswith("db_")))
    replicas = tuple(sorted(one for one in look.states if one.startswith("app_")))
    known = [*nodes, *(one for one in replicas if one.startswith(("app_cp_", "app_ap_")))]
    if name and name not in known:
        raise Refused(f"{host} has no container {name}. Choose one of {', '.join(known)}, or the whole host {host}")
    if not (nodes or replicas):
        raise Refused(f"{host} has no Holdfast containers. Deploy them with {ZONES}")
    if not name:
        return Plan(host, nodes, replicas), look
    return Plan(host, (name,) if name in nodes else (), (name,) if name in replicas else ()), look
