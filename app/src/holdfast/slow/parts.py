"""Turns host samples into report rows, each with one value to compare within its kind. Pure: no I/O, no clock."""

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
    Component,
    HostSample,
    Metrics,
    ms,
)

#: A p99 needs at least this many samples.
ENOUGH_REQUESTS = 100


def parts(samples: Mapping[str, HostSample | None], client: Mapping[str, Any] | None = None) -> list[Component]:
    """Rows for the active region's hosts, or for all if no region is active. An unreachable host's sample is None."""
    responding = {host: sample for host, sample in samples.items() if sample is not None}
    serving = {host: sample for host, sample in responding.items() if sample.serves} or responding
    home = {(seen.region, name): host for host, seen in serving.items() for name in seen.states}
    rows = [*_client(client or {}), *_network_paths(serving, home)]
    nodes = dict.fromkeys((sample.region, node) for sample in serving.values() for node in sample.ways)
    rows += [_node(region, node, home.get((region, node), ""), serving) for region, node in nodes]
    for host, sample in serving.items():
        rows += [_disk(host, node, stats, sample.host) for node, stats in sample.nodes.items()]
        rows += [_app_instance(host, name, sample) for name in sample.states if name.startswith(("app_cp_", "app_ap_"))]
        rows += [_edge(host, sample.edge), _cpu(host, sample.host)]
    return rows


def _client(report: Mapping[str, Any]) -> Iterator[Component]:
    """Yield a row for each mode and operation in ``report``, the "modes" of `holdfast probe report --json`."""
    for mode, seen in report.items():
        for operation, counts in seen["operations"].items():
            took, failed = counts["latency_ms"], counts["offered"] - counts["accepted"]
            details = [f"median {ms(took['p50'])}"] if took["count"] else []
            details.append(f"{counts['offered']} requests")
            fault = f"{failed} failed" if failed else ""
            yield Component(CLIENT, f"{mode} {operation}", took["max"], ", ".join(details), wrong=fault)


def _network_paths(serving: Mapping[str, HostSample], home: Mapping[tuple[str, str], str]) -> Iterator[Component]:
    """Yield a row for each pair of hosts.

    Each path is measured from both ends. Use the shorter time, because the longer one may only reflect a busy host.
    """
    paths: dict[tuple[str, ...], list[Metrics]] = {}
    for host, sample in serving.items():
        for node, seen in sample.ways.items():
            remote = home.get((sample.region, node), node)
            if remote != host:
                between = tuple(sorted((host, remote), key=lambda end: (end != HERE, end)))
                paths.setdefault(between, []).append(seen)
    for ends, samples in paths.items():
        answered = [one for one in samples if "average" in one]
        lost, tried = sum(int(one["lost"]) for one in answered), sum(int(one["tried"]) for one in answered)
        details = f"connect time; {lost} of {tried} lost a packet" if answered else "no connection succeeded"
        yield Component(NETWORK, " - ".join(ends), _least(one["average"] for one in answered), details, ends)


def _node(region: str, node: str, host: str, serving: Mapping[str, HostSample]) -> Component:
    """A node's own latency: read time minus connect time, from the host where that is lowest."""
    name, hosts = (f"{host}/{node}", (host,)) if host else (node, ())
    if host and serving[host].states[node] == STOPPED:
        return Component(NODE, name, None, "not running", hosts)
    seen = [
        (sample.reads.get(node, {}), sample.ways.get(node, {}))
        for sample in serving.values()
        if sample.region == region
    ]
    own = [max(0.0, read["average"] - connect.get("median", 0.0)) for read, connect in seen if "average" in read]
    worst = _least(read["worst"] for read, _ in seen if "worst" in read)
    if worst is None:
        return Component(NODE, name, None, "", hosts, "not responding")
    details = [f"small read; max {ms(worst)}"]
    stats = serving[host].nodes.get(node, {}) if host else {}
    if stats.get("slow commands"):
        details.append(f"{stats['slow commands']:.0f} slow commands logged")
    details += [
        f"{name.removeprefix('event ')} took up to {ms(took)}" for name, took in stats.items() if "event " in name
    ]
    return Component(NODE, name, _least(own), ", ".join(details), hosts)


def _disk(host: str, node: str, stats: Metrics, host_metrics: Metrics) -> Component:
    details = ["synced write" if "sync" in stats else "could not write a test file next to its data"] + [
        f"{name.replace('waited for', 'I/O pressure')} {host_metrics[name]:.0f} %"
        for name in ("busy", "waited for")
        if name in host_metrics
    ]
    fault = "its append-only file is being rewritten" if stats.get("rewriting") else ""
    return Component(DISK, f"{host}/{node}", stats.get("sync"), ", ".join(details), (host,), fault)


def _app_instance(host: str, name: str, sample: HostSample) -> Component:
    kind, seen = CP if name.startswith("app_cp_") else AP, sample.replicas.get(name, {})
    if "requests" not in seen:
        reason = "not running" if sample.states[name] == STOPPED else "no metrics"
        return Component(kind, f"{host}/{name}", None, reason, (host,))
    figure = seen.get("average")
    if figure is not None and seen["p99"] > LIMIT_MS and seen["requests"] >= ENOUGH_REQUESTS:
        figure = seen["p99"]
    details = [f"{seen['requests']:.0f} requests"] + [f"{one} {ms(seen[one])}" for one in ("p50", "p99") if one in seen]
    details += [f"{seen['running']:.0f} in progress"] if "running" in seen else []
    fault = "failing the edge's health check" if sample.edge and sample.states[name] != READY else ""
    return Component(kind, f"{host}/{name}", figure, ", ".join(details), (host,), fault)


def _edge(host: str, seen: Metrics) -> Component:
    """Compare edges by queue and connect time only. The response time belongs to the app instances."""
    if not seen:
        return Component(EDGE, f"{host}/edge", None, "no metrics", (host,))
    details = f"queue and connect time; response {ms(seen['response'])}, total {ms(seen['total'])}"
    return Component(EDGE, f"{host}/edge", seen["queue"] + seen["connect"], details, (host,))


def _cpu(host: str, seen: Metrics) -> Component:
    details = ["CPU pressure" if "pressure" in seen else "this kernel does not report CPU pressure"]
    details += [f"load {seen['load']:.1f} on {seen['processors']:.0f} CPUs"] if "load" in seen else []
    details += [f"steal {seen['stolen']:.0f} %"] if "stolen" in seen else []
    return Component(PROCESSOR, host, seen.get("pressure"), ", ".join(details), (host,))


def _least(values: Iterable[float]) -> float | None:
    return min(values, default=None)
