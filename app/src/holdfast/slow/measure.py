"""Measures a host's app instances, its edge, the nodes and the network concurrently for a few seconds."""

from __future__ import annotations

import http.client
import math
import os
import queue
import socket
import time
import urllib.parse
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ..health.diagnosis import RegionView
from ..health.host import rows
from ..nodes import scripts
from ..nodes.command import Failed, Outcome, plain_command
from ..nodes.link import NodeLink
from ..nodes.links import Links
from ..nodes.poll import RegionNodes
from ..settings import Address, NodeSettings
from . import readings
from .figures import READY, RUNS, STOPPED, VOTES, HostSample, Metrics, summarize_times

PROC = Path("/proc")
CONNECT_PAUSE_SEC, READ_PAUSE_SEC = 0.1, 0.03
#: Long enough for TCP to retransmit a lost SYN.
TIMEOUT_SEC = 2.5


def measure_host(
    node_settings: NodeSettings, replicas: Mapping[str, str], edge: str, containers: str, nodes: str, seconds: float
) -> HostSample:
    """Measure this host for ``seconds``.

    ``replicas`` maps app instances to URLs, and ``edge`` is HAProxy's metrics URL.

    ``containers`` and ``nodes`` come from the host's `holdfast` wrapper.
    """
    links = Links(node_settings.nodes, node_settings.redis, TIMEOUT_SEC)
    region = RegionNodes(node_settings.nodes, node_settings.redis, TIMEOUT_SEC)
    with links, region, ThreadPoolExecutor(32) as pool:
        statuses = region.poll().wait()
        before, host = dict(zip(replicas, pool.map(_metrics, replicas.values()), strict=True)), _proc()
        started = time.monotonic()
        connects = {name: pool.submit(_connect, address, seconds) for name, address in node_settings.nodes.items()}
        reads = {name: pool.submit(_read, link, seconds) for name, link in links.items() if statuses[name].reachable}
        connect_times = {name: connect.result() for name, connect in connects.items()}
        read_times = {name: read.result() for name, read in reads.items()}
        after = dict(zip(replicas, pool.map(_metrics, replicas.values()), strict=True))
        seen_by_edge, ready = readings.edge(_metrics(edge) if edge else "")
        took = time.monotonic() - started
    for name, status in statuses.items():
        # A node that times out behind a working network path is hung or starved: its latency is at least the timeout.
        if status.reason == "timeout" and connect_times[name].get("lost") == 0:
            read_times[name] = summarize_times([1000 * TIMEOUT_SEC])
    side = RegionView(
        node_settings.region,
        statuses,
        {n: a.host for n, a in node_settings.nodes.items()},
        alone=not node_settings.peers,
    )
    return HostSample(
        node_settings.region,
        bool(side.voters()),
        _states(containers, ready, side.usable()),
        {name: readings.replica(before[name], text) if text and before[name] else {} for name, text in after.items()},
        seen_by_edge,
        connect_times,
        read_times,
        readings.nodes(nodes),
        _host(host, _proc(), took),
    )


def _states(containers: str, ready: set[str], voting: list[str]) -> dict[str, str]:
    up = dict.fromkeys(ready, READY) | dict.fromkeys(voting, VOTES)
    return {name: up.get(name, RUNS) if state == "running" else STOPPED for name, state, _image in rows(containers)}


def _connect(address: Address, seconds: float) -> Metrics:
    """Time TCP connects, which involve only the network and the remote kernel. A refusal counts as a response."""
    durations: list[float] = []
    unanswered, end = 0, time.monotonic() + seconds
    while time.monotonic() < end:
        started = time.perf_counter()
        try:
            socket.create_connection((address.host, address.port), TIMEOUT_SEC).close()
        except ConnectionRefusedError:
            pass
        except OSError:
            unanswered += 1
        durations.append(1000 * (time.perf_counter() - started))
        time.sleep(CONNECT_PAUSE_SEC)
    return summarize_times(durations, unanswered)


def _read(link: NodeLink, seconds: float) -> Metrics:
    durations: list[float] = []
    unanswered = 0
    _read_once(link)  # connect before timing
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        started = time.perf_counter()
        at, answered = _read_once(link)
        durations.append(1000 * (at - started))
        unanswered += not answered
        time.sleep(READ_PAUSE_SEC)
    return summarize_times(durations, unanswered)


def _read_once(link: NodeLink) -> tuple[float, bool]:
    """Send one read. Returns its end time and whether the node responded, even with an error."""
    results: queue.SimpleQueue[tuple[float, Outcome]] = queue.SimpleQueue()
    command = ("HMGET", scripts.GUARD, "state")
    link.submit(
        plain_command(
            command, time.monotonic() + TIMEOUT_SEC, lambda outcome: results.put((time.perf_counter(), outcome))
        )
    )
    at, outcome = results.get()
    return at, not isinstance(outcome, Failed) or outcome.certain


def _metrics(url: str) -> str:
    """Fetch /metrics, or return '' on failure."""
    where = urllib.parse.urlsplit(url)
    connection = http.client.HTTPConnection(where.hostname or "", where.port, timeout=TIMEOUT_SEC)
    try:
        connection.request("GET", f"/metrics{'?' + where.query if where.query else ''}")
        response = connection.getresponse()
        return response.read().decode("utf-8", "replace") if response.status == 200 else ""
    except (OSError, http.client.HTTPException):
        return ""
    finally:
        connection.close()


def _proc() -> dict[str, str]:
    """Read /proc files, which cover the whole host even in a container. Some kernels have no pressure files."""
    found = {}
    for name in ("stat", "diskstats", "pressure/cpu", "pressure/io"):
        try:
            found[name] = (PROC / name).read_text(encoding="utf-8")
        except OSError:
            found[name] = ""
    return found


def _host(before: Mapping[str, str], after: Mapping[str, str], seconds: float) -> Metrics:
    figures = {
        "pressure": readings.pressure(after["pressure/cpu"]),
        "waited for": readings.pressure(after["pressure/io"]),
        "load": os.getloadavg()[0],
        "busy": readings.busy(before["diskstats"], after["diskstats"], seconds),
        **readings.processor(before["stat"], after["stat"]),
    }
    return {name: value for name, value in figures.items() if not math.isnan(value)}
