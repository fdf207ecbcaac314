"""Prometheus metrics. Every series exists from startup, and no label holds a key, an address or a process id.

`serve` runs several workers: with ``PROMETHEUS_MULTIPROC_DIR`` set (before prometheus_client is imported) counters and
histograms live in that directory, one file a process, and whichever worker is scraped adds them all up; a dead
worker's counts stay. Gauges that are computed when they are scraped (``per_node``, ``computed``) are the scraped
worker's own view; ``worst_per_node`` shows the largest value of all living workers.
"""

from __future__ import annotations

import gzip
import os
from collections.abc import Callable, Iterable
from pathlib import Path

from prometheus_client import CollectorRegistry, Counter, Gauge, Histogram, disable_created_metrics, generate_latest
from prometheus_client.core import GaugeMetricFamily, Metric
from prometheus_client.exposition import gzip_accepted
from prometheus_client.multiprocess import MultiProcessCollector

from ..errors import ALL_ERRORS

disable_created_metrics()  # type: ignore[no-untyped-call]

CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8"
OPERATIONS = ("read", "write", "delete", "list")
STATUSES = ("success", *(e.code for e in ALL_ERRORS))
#: In seconds. Dense around the 500 ms objective, so that quantiles near it are accurate.
BUCKETS = (0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.4, 0.5, 0.6, 0.75, 1.0, 1.5, 2.5, 5.0)
DIRECTORY_VARIABLE = "PROMETHEUS_MULTIPROC_DIR"


class Metrics:
    def __init__(self, mode: str, nodes: tuple[str, ...]) -> None:
        self.registry = CollectorRegistry()
        #: Gauges computed at scrape time, which prometheus_client's multiprocess files cannot hold.
        self._computed = CollectorRegistry()
        self._worst: list[tuple[Gauge, Callable[[], dict[str, float]]]] = []
        self._directory = os.environ.get(DIRECTORY_VARIABLE)
        #: Rendering dominates the cost of a scrape, so cache it. ``_rendered`` holds the text of each metric family.
        #: ``_counts`` holds the contents of the workers' counter and histogram files, and the text rendered from them.
        self._rendered: dict[str, _Rendered] = {}
        self._counts: tuple[list[bytes], bytes] = ([], b"")
        self.requests = Counter(
            "app_requests_total", "Requests by outcome.", ["mode", "operation", "status"], registry=self.registry
        )
        self.latency = Histogram(
            "app_request_latency_seconds",
            "Request latency in seconds.",
            ["mode", "operation"],
            buckets=BUCKETS,
            registry=self.registry,
        )
        self.connect_attempts = Counter(
            "db_connection_attempts_total", "Connection attempts per node.", ["node"], registry=self.registry
        )
        self.connect_failures = Counter(
            "db_connection_failures_total", "Failed connection attempts per node.", ["node"], registry=self.registry
        )
        # Look up each labelled series once: calling labels() costs as much as the increment itself.
        self._latency = {o: self.latency.labels(mode, o) for o in OPERATIONS}
        self._requests = {(o, s): self.requests.labels(mode, o, s) for o in OPERATIONS for s in STATUSES}
        for node in nodes:
            self.connect_attempts.labels(node)
            self.connect_failures.labels(node)

    def request(self, operation: str, status: str, seconds: float) -> None:
        self._requests[operation, status].inc()
        self._latency[operation].observe(seconds)

    def counter(self, name: str, text: str, labels: dict[str, tuple[str, ...]] | None = None) -> Counter:
        """Register a counter. ``labels`` maps at most one label name to all its possible values."""
        made = Counter(name, text, list(labels or {}), registry=self.registry)
        for values in (labels or {}).values():
            for value in values:
                made.labels(value)
        return made

    def gauge(self, name: str, text: str) -> Gauge:
        """A settable gauge. With several workers, the largest value is exported."""
        return Gauge(name, text, registry=self.registry, multiprocess_mode="livemax")

    def computed(self, name: str, text: str, read: Callable[[], float]) -> None:
        """A gauge without labels, computed when it is scraped."""
        self._computed.register(_Computed(name, text, [], lambda: {(): read()}))

    def version(self, version: str) -> None:
        """Export the running version as a label of holdfast_build_info."""
        text = "Always 1; the label identifies the running package, image and settings."
        self._computed.register(_Computed("holdfast_build_info", text, ["version"], lambda: {(version,): 1.0}))

    def formats(self, data_format: int, max_data_format: int) -> None:
        self.computed("holdfast_data_format", "The data format that this process writes.", lambda: data_format)
        self.computed("holdfast_max_data_format", "The newest data format that it supports.", lambda: max_data_format)

    def per_node(self, name: str, text: str, read: Callable[[], dict[str, float]]) -> None:
        """A gauge with the label ``node``, computed when it is scraped."""
        self._computed.register(_Computed(name, text, ["node"], lambda: {(n,): v for n, v in read().items()}))

    def per_label(self, label: str, name: str, text: str, read: Callable[[], dict[str, float]]) -> None:
        """A gauge with one label, computed when it is scraped."""
        self._computed.register(_Computed(name, text, [label], lambda: {(n,): v for n, v in read().items()}))

    def worst_per_node(self, name: str, text: str, read: Callable[[], dict[str, float]]) -> None:
        """A gauge with the label ``node``: the largest of all living workers, each as of its last ``publish``."""
        self._worst.append((Gauge(name, text, ["node"], registry=self.registry, multiprocess_mode="livemax"), read))
        self.publish()

    def publish(self) -> None:
        """Write this process's values where the other workers' scrapes see them; call it when they change."""
        for gauge, read in self._worst:
            for node, value in read().items():
                gauge.labels(node).set(value)

    def exposition(self) -> bytes:
        self.publish()
        own = (
            self._render(self.registry.collect())
            if self._directory is None
            else self._render_all_workers(Path(self._directory))
        )
        return own + self._render(self._computed.collect())

    def response(self, accept_encoding: str) -> tuple[bytes, dict[str, str]]:
        """The body and headers for GET /metrics."""
        if gzip_accepted(accept_encoding):
            return gzip.compress(self.exposition(), 6), {"Content-Type": CONTENT_TYPE, "Content-Encoding": "gzip"}
        return self.exposition(), {"Content-Type": CONTENT_TYPE}

    def _render_all_workers(self, directory: Path) -> bytes:
        """Render the merged series of all workers."""
        files = sorted(directory.glob("*.db"))
        gauges = [path for path in files if path.name.startswith("gauge_")]
        counts = [path for path in files if path not in gauges]
        contents = [path.read_bytes() for path in counts]
        if contents != self._counts[0]:  # counts only grow, so equal contents mean that nothing was counted
            self._counts = contents, self._render(_merged(counts))
        return self._counts[1] + self._render(_merged(gauges))

    def _render(self, families: Iterable[Metric]) -> bytes:
        parts = []
        for family in families:
            last = self._rendered.get(family.name)
            if last is None or last.family.samples != family.samples:
                last = self._rendered[family.name] = _Rendered(family)
            parts.append(last.text)
        return b"".join(parts)


def _merged(files: list[Path]) -> Iterable[Metric]:
    families: Iterable[Metric] = MultiProcessCollector.merge(map(str, files))  # type: ignore[no-untyped-call]
    return families


class _Rendered:
    def __init__(self, family: Metric) -> None:
        self.family = family
        self.text = generate_latest(self)

    def collect(self) -> Iterable[Metric]:
        return [self.family]


class _Computed:
    def __init__(
        self, name: str, text: str, labels: list[str], read: Callable[[], dict[tuple[str, ...], float]]
    ) -> None:
        self._name, self._text, self._labels, self._read = name, text, labels, read

    def collect(self) -> Iterable[Metric]:
        family = GaugeMetricFamily(self._name, self._text, labels=self._labels)
        for labels, value in self._read().items():
            family.add_metric(labels, value)
        yield family
