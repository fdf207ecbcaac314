"""Plans taking a component out of service or returning it, and refuses if unsafe. Pure: no I/O, no clock."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass
from typing import Any

from ..health.diagnosis import ZONES
from ..nodes.status import majority
from .figures import READY, STOPPED, VOTES, HostSample


class Refused(Exception):
    """The change is invalid or unsafe. The message gives the cause and the fix."""


@dataclass(frozen=True, slots=True)
class Plan:
    """The containers to stop or start. ``replicas``: app instances and replicators. Either list may be empty."""

    host: str
    nodes: tuple[str, ...]
    replicas: tuple[str, ...]

    def as_json(self) -> dict[str, Any]:
        return asdict(self)


def take_out(part: str, samples: Mapping[str, HostSample | None]) -> Plan:
    """Plan stopping ``part``, a host or host/container. Raises Refused if that is unsafe or would have no effect."""
    plan, sample = _resolve(part, samples)
    if all(sample.states[name] == STOPPED for name in (*plan.nodes, *plan.replicas)):
        raise Refused(f"{part} is already out of service. Use -e back={part} to return it")
    if not sample.serves:
        raise Refused(
            f"{sample.region} is not the active region, so {part} does not affect clients. See holdfast health"
        )
    region = {host: seen for host, seen in samples.items() if seen is not None and seen.region == sample.region}
    if plan.nodes:
        voting = [f"{h}/{n}" for h, seen in region.items() for n, state in seen.states.items() if state == VOTES]
        left = [node for node in voting if node not in [f"{plan.host}/{name}" for name in plan.nodes]]
        if len(left) < majority(len(sample.ways)):
            raise Refused(
                f"Without {part}, {sample.region} would have no quorum of its {len(sample.ways)} nodes (still voting: "
                f"{', '.join(left) or 'none'}). Start the other nodes first; see holdfast health"
            )
    for mode in ("cp", "ap"):
        if not any(name.startswith(f"app_{mode}_") for name in plan.replicas):
            continue
        # Readiness comes from each zone's edge, so instances behind an unresponsive edge do not count.
        ready = [
            f"{host}/{name}"
            for host, seen in region.items()
            for name, state in seen.states.items()
            if name.startswith(f"app_{mode}_") and state == READY and (host != plan.host or name not in plan.replicas)
        ]
        if not ready:
            raise Refused(
                f"Without {part}, no {mode} app instance would be ready in {sample.region}. Start another one first: "
                f"{ZONES} --tags app"
            )
    return plan


def return_to_service(part: str, samples: Mapping[str, HostSample | None]) -> Plan:
    """Plan starting ``part``, a host or host/container. Raises Refused if it is unknown or already running."""
    plan, sample = _resolve(part, samples)
    if not any(sample.states[name] == STOPPED for name in (*plan.nodes, *plan.replicas)):
        raise Refused(f"{part} is not out of service: all its containers are running")
    return plan


def _resolve(part: str, samples: Mapping[str, HostSample | None]) -> tuple[Plan, HostSample]:
    """Resolve ``host`` or ``host/container`` to containers."""
    host, _, name = part.partition("/")
    if host not in samples:
        raise Refused(f"Unknown host {host}. Give <host> or <host>/<container>; hosts are {', '.join(samples)}")
    sample = samples[host]
    if sample is None:
        raise Refused(f"{host} did not report its containers. Run `ssh {host} sudo holdfast slow` to see why")
    nodes = tuple(sorted(one for one in sample.states if one.startswith("db_")))
    replicas = tuple(sorted(one for one in sample.states if one.startswith("app_")))
    known = [*nodes, *(one for one in replicas if one.startswith(("app_cp_", "app_ap_")))]
    if name and name not in known:
        raise Refused(f"{host} has no container {name}. Choose one of {', '.join(known)}, or the whole host {host}")
    if not (nodes or replicas):
        raise Refused(f"{host} has no Holdfast containers. Deploy them with {ZONES}")
    if not name:
        return Plan(host, nodes, replicas), sample
    return Plan(host, (name,) if name in nodes else (), (name,) if name in replicas else ()), sample
