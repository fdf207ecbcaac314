"""The parts of all hosts as rows, those of a kind by one figure that can be compared. Pure: no I/O, no clock."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from .figures import (
    AP,
    CLIENT,
    CP,
    DISK,
    EDGE,
    HERE,
    LIMIT_MS,
    NETWORK,
    NODE,
    PROCESSOR,
    READY,
    STOPPED,
    Figures,
    Look,
    Part,
    ms,
)

#: With fewer requests, one in a hundred is none.
ENOUGH_REQUESTS = 100


def parts(looks: Mapping[str, Look | None], client: Mapping[str, Any] | None = None) -> list[Part]:
    """Those of hosts whose region serves; of all, if none does. ``looks``: by host; None: it did not answer."""
    there = {host: look for host, look in looks.items() if look is not None}
    serving = {host: look for host, look in there.items() if look.serves} or there
    home = {(seen.region, name): host for host, seen in serving.items() for name in seen.states}
    rows = [*_client(client or {}), *_ways(serving, home)]
    nodes = dict.fromkeys((look.region, node) for look in serving.values() for node in look.ways)
    rows += [_node(region, node, home.get((region, node), ""), serving) for region, node in nodes]
    for host, look in serving.items():
        rows += [_disk(host, node, told, look.host) for node, told in look.nodes.items()]
        rows += [_replica(host, name, look) for name in look.states if name.startswith(("app_cp_", "app_ap_"))]
        rows += [_edge(host, look.edge), _processor(host, look.host)]
    return rows


def _client(report: Mapping[str, Any]) -> Iterator[Part]:
    """``report``: what `holdfast probe report --json` says of each face."""
    for face, seen in report.items():
        for operation, of in seen["operations"].items():
            took, failed = of["latency_ms"], of["offered"] - of["accepted"]
            more = [f"median {ms(took['p50'])}"] if took["count"] else []
            more.append(f"{of['offered']} requests")
            wrong = f"{failed} failed" if failed else ""
            yield Part(CLIENT, f"{face} {operation}", took["max"], ", ".join(more), wrong=wrong)


def _ways(serving: Mapping[str, Look], home: Mapping[tuple[str, str], str]) -> Iterator[Part]:
    """A way is looked at from both ends. Its own time is the shorter one: the other end may be busy."""
    ways: dict[tuple[str, ...], list[Figures]] = {}
    for host, look in serving.items():
        for node, seen in look.ways.items():
            there = home.get((look.region, node), node)
            if there != host:
                between = tuple(sorted((host, there), key=lambda end: (end != HERE, end)))
                ways.setdefault(between, []).append(seen)
    for ends, looks in ways.items():
        answered = [one for one in looks if "average" in one]
        lost, tried = sum(int(one["lost"]) for one in answered), sum(int(one["tried"]) for one in answered)
        more = f"connect time; {lost} of {tried} lost a packet" if answered else "no connection succeeded"
        yield Part(NETWORK, " - ".join(ends), _least(one["average"] for one in answered), more, ends)


def _node(region: str, node: str, host: str, serving: Mapping[str, Look]) -> Part:
    """Its own time: what a small read takes from where it takes least, less the way there."""
    name, hosts = (f"{host}/{node}", (host,)) if host else (node, ())
    if host and serving[host].states[node] == STOPPED:
        return Part(NODE, name, None, "not running", hosts)
    seen = [(look.reads.get(node, {}), look.ways.get(node, {})) for look in serving.values() if look.region == region]
    own = [max(0.0, read["average"] - way.get("median", 0.0)) for read, way in seen if "average" in read]
    worst = _least(read["worst"] for read, _ in seen if "worst" in read)
    if worst is None:
        return Part(NODE, name, None, "", hosts, "not responding")
    more = [f"small read; max {ms(worst)}"]
    told = serving[host].nodes.get(node, {}) if host else {}
    if told.get("slow commands"):
        more.append(f"{told['slow commands']:.0f} slow commands logged")
    more += [f"{name.removeprefix('event ')} took up to {ms(took)}" for name, took in told.items() if "event " in name]
    return Part(NODE, name, _least(own), ", ".join(more), hosts)


def _disk(host: str, node: str, told: Figures, of_host: Figures) -> Part:
    more = ["synced write" if "sync" in told else "could not write a test file next to its data"] + [
        f"{name.replace('waited for', 'I/O pressure')} {of_host[name]:.0f} %"
        for name in ("busy", "waited for")
        if name in of_host
    ]
    wrong = "its append-only file is being rewritten" if told.get("rewriting") else ""
    return Part(DISK, f"{host}/{node}", told.get("sync"), ", ".join(more), (host,), wrong)


def _replica(host: str, name: str, look: Look) -> Part:
    kind, seen = CP if name.startswith("app_cp_") else AP, look.replicas.get(name, {})
    if "requests" not in seen:
        why = "not running" if look.states[name] == STOPPED else "no metrics"
        return Part(kind, f"{host}/{name}", None, why, (host,))
    figure = seen.get("average")
    if figure is not None and seen["p99"] > LIMIT_MS and seen["requests"] >= ENOUGH_REQUESTS:
        figure = seen["p99"]
    more = [f"{seen['requests']:.0f} requests"] + [f"{one} {ms(seen[one])}" for one in ("p50", "p99") if one in seen]
    more += [f"{seen['running']:.0f} in progress"] if "running" in seen else []
    wrong = "failing the edge's health check" if look.edge and look.states[name] != READY else ""
    return Part(kind, f"{host}/{name}", figure, ", ".join(more), (host,), wrong)


def _edge(host: str, seen: Figures) -> Part:
    """What requests wait in the edge itself; the answer's time is the service's."""
    if not seen:
        return Part(EDGE, f"{host}/edge", None, "no metrics", (host,))
    more = f"queue and connect time; response {ms(seen['response'])}, total {ms(seen['total'])}"
    return Part(EDGE, f"{host}/edge", seen["queue"] + seen["connect"], more, (host,))


def _processor(host: str, seen: Figures) -> Part:
    more = ["CPU pressure" if "pressure" in seen else "this kernel does not report CPU pressure"]
    more += [f"load {seen['load']:.1f} on {seen['processors']:.0f} CPUs"] if "load" in seen else []
    more += [f"steal {seen['stolen']:.0f} %"] if "stolen" in seen else []
    return Part(PROCESSOR, host, seen.get("pressure"), ", ".join(more), (host,))


def _least(values: Iterable[float]) -> float | None:
    return min(values, default=None)
