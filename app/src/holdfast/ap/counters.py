"""The replication metrics of `holdfast replicate`, by origin."""

from __future__ import annotations

from collections.abc import Sequence

from ..telemetry.audit import Audit
from ..telemetry.logs import LOG, event
from ..telemetry.metrics import Metrics


class VersionCollisions:
    """Reports entries with the same version but different values, an invariant violation that needs an operator.

    A version is generated only once, so the cause is bit rot, a file restored under a running node, or a bug. The
    correct value cannot be determined. ``rank`` in nodes/lua/_ap.lua picks the same winner on every node.
    """

    def __init__(self, metrics: Metrics, origins: tuple[str, ...], audit: Audit) -> None:
        self._audit = audit
        self.found = metrics.counter(
            "ap_two_values_total", "Entries with the same version but a different value on the node.", {"node": origins}
        )

    def note(self, node: str, flat: Sequence[bytes]) -> int:
        """Record collisions with entries from ``node`` and return their number. ``flat`` alternates keys and versions.

        Keys go only to the audit log, which can pseudonymize them.
        """
        count = len(flat) // 2
        if count:
            self.found.labels(node).inc(count)
            event(
                LOG,
                40,
                "TWO_VALUES_ONE_VERSION",
                node=node,
                entries=count,
                then="all nodes converge on one value; check both nodes for disk or memory faults and restored files",
            )
        for key, version in zip(flat[::2], flat[1::2], strict=True):
            self._audit.record("TWO_VALUES_ONE_VERSION", key=key.decode(), version=version.decode(), node=node)
        return count


class Counters:
    def __init__(self, metrics: Metrics, origins: tuple[str, ...], audit: Audit) -> None:
        label = {"node": origins}
        self.applied = metrics.counter("ap_replication_applied_total", "Entries applied, by origin.", label)
        self.lost = metrics.counter("ap_replication_superseded_total", "Entries superseded by a newer version.", label)
        self.parked = metrics.counter("ap_replication_parked_total", "Entries parked as future-dated.", label)
        self.merges = metrics.counter("ap_full_merges_total", "Full merges finished, by origin.", label)
        self.errors = metrics.counter("ap_replication_errors_total", "Failed replication rounds, by origin.", label)
        self.conflicts = metrics.counter("lww_conflicts_total", "Write conflicts resolved by last writer wins.", label)
        self.twins = VersionCollisions(metrics, origins, audit)
        self.active = metrics.gauge("ap_replication_active", "1 if this process holds the zone's lease.")
