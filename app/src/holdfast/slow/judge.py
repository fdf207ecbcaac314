"""Which part is slow: each is compared with the others of its kind. Pure: no I/O, no clock."""

from __future__ import annotations

import statistics
from collections.abc import Sequence
from dataclasses import dataclass

from ..health.judge import PLAYBOOK
from .figures import AP, CLIENT, CP, DISK, EDGE, HERE, LIMIT_MS, NETWORK, NODE, PROCESSOR, Part, ms

#: A part is slow that takes so many times what the others take, and a tenth of SlowRequests' limit longer.
TIMES, LONGER_MS = 3, LIMIT_MS / 10
#: The same for a processor, whose figure ends at 100 %.
TIMES_BUSY, MORE_PERCENT = 2, 20
#: Round trips between zones that a healthy part may take. SlowRequests' threshold rises by CP's share.
ROUND_TRIPS = {NETWORK: 1.0, CP: 6.25}
#: Who waits for whom, the last cause first: a slow disk makes its node slow, and that the replicas.
CAUSES = (NETWORK, DISK, NODE, CP, AP, EDGE)
RUNBOOK = PLAYBOOK.format("runbooks/find_slow.yml")
#: Without double quotes, which Ansible shows with a backslash.
REASON = "-e '{reason: high latency}'"
HEALTH = PLAYBOOK.format("playbooks/health.yml")
_WHAT = {
    NETWORK: "The network {name} is slow: connecting takes {figure}",
    DISK: "The disk of {name} is slow: a synced write takes {figure}",
    NODE: "The node {name} is slow: a small read takes {figure}",
    CP: "The app instance {name} is slow: it responds in {figure}",
    AP: "The app instance {name} is slow: it responds in {figure}",
    EDGE: "The edge of {name} is slow: requests queue for {figure}",
}


@dataclass(frozen=True, slots=True)
class Verdict:
    """``slow``: None if no part is slower than its like. ``out``: what is taken out of service for it."""

    slow: Part | None
    what: str
    next: str
    out: str = ""


def judge(parts: Sequence[Part], round_trip_ms: int = 0) -> Verdict:
    """The part that explains most of the longest wait; one that others wait for goes before them."""
    ahead = [(part, others) for part in parts if part.kind in CAUSES and (others := _others(part, parts)) is not None]
    ahead = [(part, others) for part, others in ahead if _stands_out(part, others, round_trip_ms)]
    if not ahead:
        return _none(parts, LIMIT_MS + ROUND_TRIPS[CP] * round_trip_ms)
    longest = max(_figure(part) - others for part, others in ahead)
    causes = [(part, others) for part, others in ahead if _figure(part) - others >= longest / 2]
    slow, others = min(causes, key=lambda one: (CAUSES.index(one[0].kind), -_figure(one[0])))
    name = slow.name.removesuffix("/edge") if slow.kind == EDGE else slow.name
    what = _WHAT[slow.kind].format(name=name, figure=ms(_figure(slow))) + f", versus {ms(others)} elsewhere."
    out = _busier(slow, parts) if slow.kind == NETWORK else name
    busy = _busy(slow, parts)
    if busy is not None:
        what += f" The CPU of {busy.name} is saturated: tasks wait for it {busy.shown} of the time."
        out = busy.name
    if slow.kind == DISK and slow.wrong:
        what += f" I{slow.wrong[1:]}; this should finish within minutes."
    if not slow.hosts or HERE in slow.hosts:  # one host alone does not know the others' names
        return Verdict(slow, what, f"{RUNBOOK} {REASON}")
    return Verdict(slow, what, f"{RUNBOOK} -e out={out} {REASON}", out)


def slowest(parts: Sequence[Part]) -> list[Part]:
    """Of each kind the one with the largest figure, if it has others beside it that differ."""
    found = []
    for kind in dict.fromkeys(part.kind for part in parts if part.kind != CLIENT):
        measured = [part for part in parts if part.kind == kind and part.figure is not None]
        if len({part.shown for part in measured}) > 1:
            found.append(max(measured, key=_figure))
    return found


def _none(parts: Sequence[Part], limit_ms: float) -> Verdict:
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


def _figure(part: Part) -> float:
    return part.figure or 0.0


def _others(part: Part, parts: Sequence[Part]) -> float | None:
    """What the others of its kind take, so that a second one that is slow does not hide it. None: there are none."""
    same = [one.figure for one in parts if one.kind == part.kind and one != part and one.figure is not None]
    return None if part.figure is None or not same else statistics.median_low(same)


def _stands_out(part: Part, others: float, round_trip_ms: int = 0) -> bool:
    """Compares only the time that the distance between the zones does not explain."""
    expected = ROUND_TRIPS.get(part.kind, 0) * round_trip_ms
    others = max(0.0, others - expected)
    times, more = (TIMES_BUSY, MORE_PERCENT) if part.kind == PROCESSOR else (TIMES, LONGER_MS)
    return _figure(part) - expected >= max(times * others, others + more)


def _busier(way: Part, parts: Sequence[Part]) -> str:
    """Of a way's two ends the host whose other ways are slower."""
    ways = [part for part in parts if part.kind == NETWORK]
    return max(way.hosts, key=lambda host: sum(_figure(part) for part in ways if host in part.hosts))


def _busy(slow: Part, parts: Sequence[Part]) -> Part | None:
    """The processor of its host, if that has more to do than others: then all that is on it waits."""
    if slow.kind not in (NODE, CP, AP, EDGE):
        return None
    here = [part for part in parts if part.kind == PROCESSOR and part.hosts == slow.hosts]
    return next((p for p in here if (others := _others(p, parts)) is not None and _stands_out(p, others)), None)
