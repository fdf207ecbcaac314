"""Findings about one host: its app instance, runbook lock and containers. Pure: no I/O, no clock."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from typing import Any

from ..nodes.guard import membership_mismatch
from ..nodes.status import Status
from ..settings import NodeSettings
from .diagnosis import PLAYBOOK, ZONES, RegionView
from .findings import Finding, detected

START = "env -C /opt/holdfast docker compose up --detach"
SHOW_LOCK = "cat /etc/holdfast/runbook.lock"


def instance(
    breakers: Mapping[str, Any] | None, nodes: Mapping[str, Status], config: NodeSettings
) -> Iterator[Finding]:
    """Check the app instance. ``breakers`` is its response to GET /circuit-breaker, or None if there was none."""
    region = config.region
    if breakers is None:
        yield detected("ZoneNotReady", "No app instance is responding on this host.", START, region=region)
        return
    reason = membership_mismatch((status.guard for status in nodes.values()), config.nodes)
    if reason:
        yield detected("ZoneNotReady", f"This host's app instances are not ready: {reason}.", ZONES, region=region)
    if config.changing:
        summary = f"The membership change for {', '.join(sorted(config.changing))} is unfinished."
        advice = "If runbooks/change_zones.yml is not running, start it again."
        yield detected("RunbookAtWork", f"{summary} {advice}", "holdfast region status")
    for node, breaker in breakers["nodes"].items():
        if breaker["state"] == "CLOSED" or node not in nodes or not nodes[node].reachable:
            continue
        forced, since = breaker["forced"], breaker["since"]
        reason = f"it was forced open until {forced['until']}" if forced else f"calls fail ({_reasons(breaker)})"
        fix = f"holdfast breaker {node} --auto --token-file <admin token file>" if forced else "holdfast health"
        summary = f"{node} is reachable, but its circuit breaker is open: {reason}."
        opened_at = datetime.fromisoformat(since).timestamp() if since else None
        yield detected("CircuitBreakerOpen", summary, fix, opened_at, region=region, node=node)


def _reasons(breaker: Mapping[str, Any]) -> str:
    """Format failure reasons with percentages, most frequent first. Older releases report only the last reason."""
    counts = breaker.get("reasons")
    if not counts:
        return str(breaker["last_failure"])
    shares = sorted(((round(100 * n / sum(counts.values())), reason) for reason, n in counts.items()), reverse=True)
    return ", ".join(f"{reason} {share} %" for share, reason in shares)


def failover(state: str, reason: str) -> str:
    """Describe the state of automatic failover in a note.

    A finding would change the exit code, which maintenance runbooks check while their own lock pauses automatic
    failover.
    """
    return f"Automatic failover is not armed ({state}): {reason}." if reason else "Automatic failover is armed."


def lock(text: str, now: float, sides: Sequence[RegionView] = ()) -> Iterator[Finding]:
    """Report a running runbook. ``text`` is the content of the runbook lock file, or '' if the lock is free."""
    if not text:
        return
    try:
        record = json.loads(text)
        since, age = datetime.fromisoformat(record["since"]).timestamp(), max(0, round(now - record["heartbeat"]))
        holder, runbook = record["holder"], record["runbook"]
    except (ValueError, KeyError, TypeError, OverflowError):
        yield detected("RunbookAtWork", "The runbook lock is unreadable.", SHOW_LOCK)
        return
    summary = f"{holder} is running {runbook} (last heartbeat {age} s ago)."
    advice = "Contact them. If the run has died, start the runbook again with the same arguments."
    command = SHOW_LOCK
    for new, old in zip(sides, reversed(sides), strict=True):
        # copied_ms is the last heartbeat that a node replicated before its promotion. If it is later than the start of
        # this run, the run has promoted the node.
        if runbook == "dr_failback" and any((new.nodes[n].copied_ms or 0) > since * 1000 for n in new.voters()):
            advice = f"{new} has taken over. If the run has died, finish it now: DNS may still point at {old}."
            arguments = {"to": old.name, "reason": "finish the switchover", "take_over_lock": holder}
            command = f"{PLAYBOOK.format('runbooks/dr_follow.yml')} -e {shlex.quote(json.dumps(arguments))}"
    yield detected("RunbookAtWork", f"{summary} {advice}", command, since, run=str(record.get("run", "")))


def versions(lines: str) -> dict[str, list[str]]:
    """Group app containers by version. Each of ``lines`` has a container's name, state, image and version.

    Older releases report no version, so their image identifies them.
    """
    by_version: dict[str, list[str]] = {}
    for name, _state, image in rows(lines):
        if name.startswith("app_"):
            image, _, version = image.partition(" ")
            known = version and not version.endswith("-")
            by_version.setdefault(version if known else image.rpartition(":")[2][:12], []).append(name)
    return by_version


def image_of(version: str) -> str:
    """Strip the settings hash from a version, because settings may differ between zones."""
    return version.rpartition("-")[0] if version.count("-") > 1 else version


def containers(lines: str) -> Iterator[Finding]:
    for name, state, _image in rows(lines):
        if state != "running" and not name.startswith("db_"):  # nodes get a more specific finding
            fix = f"docker logs --tail 20 {name}; docker start {name}"
            yield detected("ContainerDown", f"Container {name} is not running (state: {state}).", fix, container=name)
    yield from differing_versions(versions(lines), "on this host")


def differing_versions(locations: Mapping[str, list[str]], place: str) -> Iterator[Finding]:
    if len(locations) > 1:
        shown = "; ".join(f"{version} in {', '.join(sorted(names))}" for version, names in locations.items())
        yield detected(
            "VersionsDiffer", f"{len(locations)} versions are running {place}: {shown}.", f"{ZONES} --tags app"
        )


def log_tails(lines: str) -> Iterator[tuple[str, str]]:
    """Yield (container, end of its log) for containers that are stopped or have just started."""
    for line in lines.splitlines():
        name, _, tail = line.partition(" ")
        yield name, tail


def rows(lines: str) -> Iterator[tuple[str, str, str]]:
    for row in lines.splitlines():
        name, state, image = row.split(" ", 2)
        yield name, state, image
