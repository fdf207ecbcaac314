"""Finds the slow component by comparing each with its peers of the same kind. Pure: no I/O, no clock."""

from __future__ import annotations

import statistics
from collections.abc import Sequence
from dataclasses import dataclass

from ..health.diagnosis import PLAYBOOK
from .figures import AP, CLIENT, CP, DISK, EDGE, HERE, LIMIT_MS, NETWORK, NODE, PROCESSOR, Component, ms

#: A component is slow if it exceeds its peers by both the factor and the margin.
SLOW_FACTOR, MIN_EXCESS_MS = 3, LIMIT_MS / 10
#: CPU pressure cannot exceed 100 %, so it has its own thresholds.
BUSY_FACTOR, MIN_EXCESS_PERCENT = 2, 20
#: How many inter-zone round trips a healthy component of each kind may take. The SlowRequests alert allows for the same
#: number in CP.
ROUND_TRIPS = {NETWORK: 1.0, CP: 6.25}
#: Root causes first: a slow disk slows its node, which slows the app instances.
CAUSES = (NETWORK, DISK, NODE, CP, AP, EDGE)
RUNBOOK = PLAYBOOK.format("runbooks/find_slow.yml")
#: The reason argument of suggested commands. It avoids double quotes, which Ansible's output would escape.
REASON = "-e '{reason: high latency}'"
HEALTH = PLAYBOOK.format("playbooks/health.yml")
_MESSAGES = {
    NETWORK: "The network {name} is slow: connecting takes {figure}",
    DISK: "The disk of {name} is slow: a synced write takes {figure}",
    NODE: "The node {name} is slow: a small read takes {figure}",
    CP: "The app instance {name} is slow: it responds in {figure}",
    AP: "The app instance {name} is slow: it responds in {figure}",
    EDGE: "The edge of {name} is slow: requests queue for {figure}",
}


@dataclass(frozen=True, slots=True)
class Verdict:
    """The diagnosis.

    ``slow``: the culprit, or None if nothing is slower than its peers. ``out``: what to take out of service.
    """

    slow: Component | None
    what: str
    next: str
    out: str = ""


def diagnose(parts: Sequence[Component], round_trip_ms: int = 0) -> Verdict:
    """Blame the component earliest in CAUSES among those that account for at least half of the largest delay.

    That delay is capped at LIMIT_MS, because queueing and timeouts magnify a cause without bound.
    """
    outliers = [
        (part, others) for part in parts if part.kind in CAUSES and (others := _peer_median(part, parts)) is not None
    ]
    outliers = [(part, others) for part, others in outliers if _stands_out(part, others, round_trip_ms)]
    if not outliers:
        return _without_culprit(parts, LIMIT_MS + ROUND_TRIPS[CP] * round_trip_ms)
    longest = min(LIMIT_MS, max(_figure(part) - others for part, others in outliers))
    causes = [(part, others) for part, others in outliers if _figure(part) - others >= longest / 2]
    slow, others = min(causes, key=lambda one: (CAUSES.index(one[0].kind), -_figure(one[0])))
    name = slow.name.removesuffix("/edge") if slow.kind == EDGE else slow.name
    what = _MESSAGES[slow.kind].format(name=name, figure=ms(_figure(slow))) + f", versus {ms(others)} elsewhere."
    out = _slower_end(slow, parts) if slow.kind == NETWORK else name
    busy = _saturated_cpu(slow, parts)
    if busy is not None:
        what += f" The CPU of {busy.name} is saturated: tasks wait for it {busy.shown} of the time."
        out = busy.name
    if slow.kind == DISK and slow.wrong:
        what += f" I{slow.wrong[1:]}; this should finish within minutes."
    if not slow.hosts or HERE in slow.hosts:  # cannot suggest `-e out=`: a single-host run does not know the host names
        return Verdict(slow, what, f"{RUNBOOK} {REASON}")
    return Verdict(slow, what, f"{RUNBOOK} -e out={out} {REASON}", out)


def slowest(parts: Sequence[Component]) -> list[Component]:
    """The slowest component of each kind, except for kinds whose values are all equal."""
    found = []
    for kind in dict.fromkeys(part.kind for part in parts if part.kind != CLIENT):
        measured = [part for part in parts if part.kind == kind and part.figure is not None]
        if len({part.shown for part in measured}) > 1:
            found.append(max(measured, key=_figure))
    return found


def _without_culprit(parts: Sequence[Component], limit_ms: float) -> Verdict:
    client = [part for part in parts if part.kind == CLIENT]
    failed = [part.name for part in client if part.wrong]
    silent = [part.name for part in parts if part.kind == NODE and part.wrong]
    longest = max((_figure(part) for part in client), default=0.0)
    if silent:
        return Verdict(
            None, f"No response from {', '.join(silent)}, and no other component is slower than its peers.", HEALTH
        )
    if failed:
        return Verdict(
            None, f"Client requests fail ({', '.join(failed)}), but no component is slower than its peers.", HEALTH
        )
    if longest > limit_ms:
        what = f"Client latency reaches {ms(longest)}, but no component is slower than its peers"
        return Verdict(None, f"{what}: either all are overloaded or the client's network is slow.", HEALTH)
    if any(HERE in part.hosts for part in parts):
        return Verdict(None, "No component visible from this host is slower than its peers.", f"{RUNBOOK} {REASON}")
    if not client:
        return Verdict(None, "No component is slower than its peers. Client latency was not measured.", HEALTH)
    what = f"Nothing is slow now: maximum client latency is {ms(longest)}."
    return Verdict(None, what, "if the problem returns, run this again while it is happening")


def _figure(part: Component) -> float:
    return part.figure or 0.0


def _peer_median(part: Component, parts: Sequence[Component]) -> float | None:
    """The low median of the component's peers, so that a second slow one does not mask it. None without peers."""
    same = [one.figure for one in parts if one.kind == part.kind and one != part and one.figure is not None]
    return None if part.figure is None or not same else statistics.median_low(same)


def _stands_out(part: Component, others: float, round_trip_ms: int = 0) -> bool:
    """Whether ``part`` is much slower than its peers' median, ``others``, allowing for inter-zone latency."""
    expected = ROUND_TRIPS.get(part.kind, 0) * round_trip_ms
    others = max(0.0, others - expected)
    factor, margin = (BUSY_FACTOR, MIN_EXCESS_PERCENT) if part.kind == PROCESSOR else (SLOW_FACTOR, MIN_EXCESS_MS)
    return _figure(part) - expected >= max(factor * others, others + margin)


def _slower_end(path: Component, parts: Sequence[Component]) -> str:
    """Of the two hosts on a network path, return the one with the higher total latency over all its paths."""
    paths = [part for part in parts if part.kind == NETWORK]
    return max(path.hosts, key=lambda host: sum(_figure(part) for part in paths if host in part.hosts))


def _saturated_cpu(slow: Component, parts: Sequence[Component]) -> Component | None:
    """The CPU of the component's host, if it is much busier than the others and so slows the whole host."""
    if slow.kind not in (NODE, CP, AP, EDGE):
        return None
    here = [part for part in parts if part.kind == PROCESSOR and part.hosts == slow.hosts]
    return next((p for p in here if (others := _peer_median(p, parts)) is not None and _stands_out(p, others)), None)
