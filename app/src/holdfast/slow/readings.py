"""Parsers for /proc files, Prometheus metrics and node statistics. Pure: no I/O, no clock."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Mapping

from prometheus_client.parser import text_string_to_metric_families

from .figures import Metrics

LATENCY = "app_request_latency_seconds"
RUNNING = "app_requests_running"
#: The backends whose checks decide which local instances are ready, and all that send requests to those instances.
ZONE_BACKENDS = ("cp_zone", "ap_zone")
LOCAL_BACKENDS = (*ZONE_BACKENDS, "cp_reads", "ap_reads", "cp_writes", "ap_writes")
#: A server's averages never expire, so they are ignored once it has been unused for this long.
UNUSED_SEC = 60
#: HAProxy averages these times over the last 1024 requests.
_EDGE = {"queue": "queue", "connect": "connect", "response": "response", "total": "total"}


def replica(before: str, after: str) -> Metrics:
    """Request count and latency of an app instance between two scrapes."""
    first, then = _latency(before), _latency(after)
    buckets = sorted((limit, count - first[0].get(limit, 0.0)) for limit, count in then[0].items())
    requests, seconds = (buckets[-1][1] if buckets else 0.0), then[1] - first[1]
    running = [value for text in (before, after) for name, _, value in _samples(text) if name == RUNNING]
    figures = {"requests": requests} | ({"running": max(running)} if running else {})
    if requests > 0:
        figures["average"] = 1000 * seconds / requests
        figures |= {f"p{share}": 1000 * _quantile(buckets, share / 100) for share in (50, 99)}
    return figures


def edge(text: str) -> tuple[Metrics, set[str]]:
    """From HAProxy's metrics: the worst times among the zone's app instances, and the names of the ready ones."""
    ready, seen = set(), dict.fromkeys(_EDGE, 0.0)
    local = [(name, labels, value) for name, labels, value in _samples(text) if labels.get("proxy") in LOCAL_BACKENDS]
    unused = [labels for name, labels, value in local if name.endswith("_last_session_seconds") and value > UNUSED_SEC]
    for name, labels, value in local:
        if name == "haproxy_server_status" and labels["proxy"] in ZONE_BACKENDS and labels["state"] == "UP" and value:
            ready.add(labels["server"])
        for figure in _EDGE:
            if name == f"haproxy_server_{figure}_time_average_seconds" and labels not in unused:
                seen[figure] = max(seen[figure], 1000 * value)
    return (seen if text else {}), ready


def pressure(text: str) -> float:
    """The percentage of the last ten seconds in which some task was stalled."""
    found = re.search(r"^some avg10=([0-9.]+)", text, re.M)
    return float(found[1]) if found else math.nan


def processor(before: str, after: str) -> Metrics:
    """CPU count and steal percentage, from two readings of /proc/stat."""
    was, now = (list(map(int, text.split("\n", 1)[0].split()[1:9])) for text in (before, after))
    spent = [new - old for old, new in zip(was, now, strict=True)]
    return {"processors": len(re.findall(r"^cpu\d", after, re.M)), "stolen": 100 * spent[7] / max(1, sum(spent))}


def busy(before: str, after: str, seconds: float) -> float:
    """Utilization of the busiest disk in percent, from two readings of /proc/diskstats."""
    was = dict(_disks(before))
    return min(100.0, max((ticks - was.get(disk, ticks) for disk, ticks in _disks(after)), default=0) / seconds / 10)


def nodes(text: str) -> dict[str, dict[str, float]]:
    """Parse the "node name value" lines from the host's `holdfast` wrapper."""
    found: dict[str, dict[str, float]] = {}
    for line in filter(None, text.splitlines()):
        node, name, value = [*line.split(" ", 2), "", ""][:3]
        stats = found.setdefault(node, {})
        if name == "sync" and (took := re.search(r"^(\d+) bytes.* copied, ([0-9.e-]+) s", value)) and int(took[1]):
            stats["sync"] = 1000 * float(took[2]) / (int(took[1]) / 512)
        elif name == "events":  # four words per event: name, time, latest ms, maximum ms
            words = value.split()
            stats |= {f"event {event}": float(longest) for event, longest in zip(words[::4], words[3::4], strict=False)}
        elif name in ("slow", "rewriting") and value.strip().isdigit():
            stats["slow commands" if name == "slow" else name] = float(value)
    return found


def _samples(text: str) -> Iterator[tuple[str, Mapping[str, str], float]]:
    for family in text_string_to_metric_families(text):
        for sample in family.samples:
            yield sample.name, sample.labels, sample.value


def _latency(text: str) -> tuple[dict[float, float], float]:
    """The latency histogram over all operations: (cumulative count by upper bound, total seconds)."""
    buckets: dict[float, float] = {}
    seconds = 0.0
    for name, labels, value in _samples(text):
        if name == f"{LATENCY}_bucket":
            limit = float(labels["le"])
            buckets[limit] = buckets.get(limit, 0.0) + value
        elif name == f"{LATENCY}_sum":
            seconds += value
    return buckets, seconds


def _quantile(buckets: list[tuple[float, float]], share: float) -> float:
    """Interpolate like Prometheus's histogram_quantile. The +Inf bucket yields the highest finite bound."""
    need, low, below = share * buckets[-1][1], 0.0, 0.0
    for limit, count in buckets:
        if count >= need:
            return low if math.isinf(limit) else low + (limit - low) * (need - below) / max(count - below, 1e-9)
        low, below = limit, count
    return low


def _disks(text: str) -> Iterator[tuple[str, int]]:
    """Yield (disk, total busy time in ms)."""
    for line in text.splitlines():
        words = line.split()
        if len(words) > 12 and not words[2].startswith(("loop", "ram", "zram")):
            yield words[2], int(words[12])
