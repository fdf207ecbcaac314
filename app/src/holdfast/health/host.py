"""What one host says of itself: its instance, who is at work there, and what runs. Pure: no I/O, no clock."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from typing import Any

from ..nodes.guard import differing
from ..nodes.status import Status
from ..settings import NodeSettings
from .findings import Finding, found
from .judge import PLAYBOOK, ZONES, Side

START = "env -C /opt/holdfast docker compose up --detach"
SHOW_LOCK = "cat /etc/holdfast/runbook.lock"


def instance(breakers: Mapping[str, Any] | None, nodes: Mapping[str, Status], given: NodeSettings) -> Iterator[Finding]:
    """What the instance does about nodes that answer. ``breakers``: what GET /circuit-breaker said; None: nothing."""
    region = given.region
    if breakers is None:
        yield found("ZoneNotReady", "No app instance is responding on this host.", START, region=region)
        return
    why = differing((status.guard for status in nodes.values()), given.nodes)
    if why:
        yield found("ZoneNotReady", f"This host's app instances are not ready: {why}.", ZONES, region=region)
    if given.changing:
        what = f"The membership change for {', '.join(sorted(given.changing))} is unfinished."
        advice = "If runbooks/change_zones.yml is not running, start it again."
        yield found("RunbookAtWork", f"{what} {advice}", "holdfast region status")
    for node, breaker in breakers["nodes"].items():
        if breaker["state"] == "CLOSED" or node not in nodes or not nodes[node].reachable:
            continue
        forced, since = breaker["forced"], breaker["since"]
        why = f"it was forced open until {forced['until']}" if forced else f"calls fail ({_reasons(breaker)})"
        cure = f"holdfast breaker {node} --auto --token-file <admin token file>" if forced else "holdfast health"
        what = f"{node} is reachable, but its circuit breaker is open: {why}."
        at = datetime.fromisoformat(since).timestamp() if since else None
        yield found("CircuitBreakerOpen", what, cure, at, region=region, node=node)


def _reasons(breaker: Mapping[str, Any]) -> str:
    """With the share of each, the most frequent first; an instance of a release before knows the last one only."""
    counts = breaker.get("reasons")
    if not counts:
        return str(breaker["last_failure"])
    shares = sorted(((round(100 * n / sum(counts.values())), why) for why, n in counts.items()), reverse=True)
    return ", ".join(f"{why} {share} %" for share, why in shares)


def failover(state: str, reason: str) -> str:
    """A note, not a finding: maintenance checks the exit code, and pauses automatic failover itself."""
    return f"Automatic failover is not armed ({state}): {reason}." if reason else "Automatic failover is armed."


def lock(text: str, now: float, sides: Sequence[Side] = ()) -> Iterator[Finding]:
    """``text``: the lock of runbooks; '' if nobody holds it."""
    if not text:
        return
    try:
        held = json.loads(text)
        since, heard = datetime.fromisoformat(held["since"]).timestamp(), max(0, round(now - held["heartbeat"]))
        who, runbook = held["holder"], held["runbook"]
    except (ValueError, KeyError, TypeError, OverflowError):
        yield found("RunbookAtWork", "The runbook lock is unreadable.", SHOW_LOCK)
        return
    what = f"{who} is running {runbook} (last heartbeat {heard} s ago)."
    advice = "Contact them. If the run has died, start the runbook again with the same arguments."
    command = SHOW_LOCK
    for new, old in zip(sides, reversed(sides), strict=True):
        # The copy's last heartbeat dates its promotion.
        if runbook == "dr_failback" and any((new.nodes[n].copied_ms or 0) > since * 1000 for n in new.voters()):
            advice = f"{new} has taken over. If the run has died, finish it now: DNS may still point at {old}."
            arguments = {"to": old.name, "reason": "finish the switchover", "take_over_lock": who}
            command = f"{PLAYBOOK.format('runbooks/dr_follow.yml')} -e {shlex.quote(json.dumps(arguments))}"
    yield found("RunbookAtWork", f"{what} {advice}", command, since, run=str(held.get("run", "")))


def versions(lines: str) -> dict[str, list[str]]:
    """Version of the service -> its containers. ``lines``: name, state, image and version of each container here.

    Releases before this one say no version: theirs is called by its image.
    """
    found_: dict[str, list[str]] = {}
    for name, _state, image in rows(lines):
        if name.startswith("app_"):
            image, _, version = image.partition(" ")
            known = version and not version.endswith("-")
            found_.setdefault(version if known else image.rpartition(":")[2][:12], []).append(name)
    return found_


def image_of(version: str) -> str:
    """Without the settings, which a zone may have for itself."""
    return version.rpartition("-")[0] if version.count("-") > 1 else version


def containers(lines: str) -> Iterator[Finding]:
    for name, state, _image in rows(lines):
        if state != "running" and not name.startswith("db_"):  # whose own finding says more
            cure = f"docker logs --tail 20 {name}; docker start {name}"
            yield found("ContainerDown", f"Container {name} is not running (state: {state}).", cure, container=name)
    yield from differing_versions(versions(lines), "on this host")


def differing_versions(where: Mapping[str, list[str]], place: str) -> Iterator[Finding]:
    if len(where) > 1:
        shown = "; ".join(f"{version} in {', '.join(sorted(names))}" for version, names in where.items())
        yield found("VersionsDiffer", f"{len(where)} versions are running {place}: {shown}.", f"{ZONES} --tags app")


def last_words(lines: str) -> Iterator[tuple[str, str]]:
    """(container that does not run or was just started, the end of its log)."""
    for line in lines.splitlines():
        name, _, words = line.partition(" ")
        yield name, words


def rows(lines: str) -> Iterator[tuple[str, str, str]]:
    for row in lines.splitlines():
        name, state, image = row.split(" ", 2)
        yield name, state, image
