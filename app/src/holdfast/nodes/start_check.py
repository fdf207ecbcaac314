"""Startup checks for `serve` and `replicate`: some node responds, and NODES matches the servers and their membership.

Two names for one server would form a false majority. The guards already prevent the double vote, but such a deployment
should not start at all. Servers are identified by Redis's run id, which no address, proxy or name can change. A node
that is unreachable now is skipped; its guard is checked when it returns.
"""

from __future__ import annotations

import logging
import time
from collections.abc import Mapping

from ..errors import SettingsError
from ..settings import Settings
from ..telemetry.logs import LOG, event
from . import scripts, switch
from .command import Answer, Failed, Outcome
from .guard import Guard, membership_mismatch
from .links import Links

#: How long to wait for any node to respond, since the nodes may be starting at the same time as this process.
WAIT_SEC = 10.0
PAUSE_SEC = 0.3
_GUARD = ("HMGET", scripts.GUARD, "state", "region", "node", "region_epoch", "membership_epoch", "incarnation", "nodes")


def check_nodes(settings: Settings, wait_sec: float = WAIT_SEC) -> None:
    """Raises SettingsError if NODES does not fit the nodes, or if none at all answered within ``wait_sec``."""
    problems: dict[str, str] = {}

    def note(node: str, failure: str | None) -> None:
        if failure is None:
            problems.pop(node, None)
        else:
            problems[node] = " ".join(failure.split())

    with Links(settings.nodes, settings.redis, settings.network_timeout_sec, note) as links:
        until = time.monotonic() + wait_sec
        while True:
            infos, guards = _poll(links, settings.network_timeout_sec)
            servers = {name: run_id for name, one in infos.items() if (run_id := _run_id(one))}
            if servers or time.monotonic() >= until:
                break
            time.sleep(PAUSE_SEC)
        if settings.witness is None:
            _refuse_if_armed(links, {n: g for n, g in guards.items() if n in servers}, settings.network_timeout_sec)
    _refuse_one_server_twice(settings, servers)
    _refuse_other_nodes(settings, guards)
    unreachable = {name: problems.get(name) or _reason(infos[name]) for name in links if name not in servers}
    if not servers:
        listed = "; ".join(f"{name} at {settings.nodes[name]}: {reason}" for name, reason in unreachable.items())
        raise SettingsError(
            f"NODES: no node responded within {wait_sec:g} s ({listed}): start the nodes, or correct NODES, REDIS_TLS "
            "or the secret redis_password"
        )
    for name, reason in unreachable.items():
        event(LOG, logging.WARNING, "NODE_AWAY_AT_START", node=name, problem=reason[:300])


def _refuse_if_armed(links: Links, guards: Mapping[str, Guard], seconds: float) -> None:
    """Raise SettingsError if automatic failover is armed. Called when WITNESS is not set.

    Such a process takes no lease, so it would keep serving after the standby has taken over.
    """
    outcomes = links.plain([(node, ("HGET", scripts.GUARD, "failover")) for node in guards], seconds).wait()
    texts = {n: o.value.decode() for n, o in zip(guards, outcomes, strict=True) if isinstance(o, Answer) and o.value}
    newest = switch.latest(texts.values())
    if not newest.off and any(switch.parse(text).incarnation == guards[n].incarnation for n, text in texts.items()):
        raise SettingsError(
            "WITNESS is not set, but automatic failover is armed: set it again, and run `holdfast region auto off` "
            "before you remove the witness"
        )


def _refuse_one_server_twice(settings: Settings, servers: Mapping[str, str]) -> None:
    first: dict[str, str] = {}
    for name, run_id in servers.items():
        other = first.setdefault(run_id, name)
        if other != name:
            raise SettingsError(
                f"NODES lists {other} at {settings.nodes[other]} and {name} at {settings.nodes[name]}, but they are "
                "the same server, which would count twice toward a quorum; correct NODES"
            )


def _refuse_other_nodes(settings: Settings, guards: Mapping[str, Guard]) -> None:
    """Check node names and membership. Also valid for a replica, which has its primary's name and guard."""
    for name, guard in guards.items():
        if guard.node != name:
            raise SettingsError(
                f"NODES lists {name} at {settings.nodes[name]}, but the guard there identifies it as {guard.node}; "
                "correct NODES"
            )
    reason = membership_mismatch(guards.values(), settings.nodes, settings.changing)
    if reason:
        raise SettingsError(reason)


def _poll(links: Links, seconds: float) -> tuple[dict[str, Outcome], dict[str, Guard]]:
    """Fetch each node's ``INFO server`` and its guard, if any, concurrently."""
    commands = [(node, command) for command in (("INFO", "server"), _GUARD) for node in links]
    outcomes = links.plain(commands, seconds).wait()
    infos, guard_replies = (
        dict(zip(links, part, strict=True)) for part in (outcomes[: len(links)], outcomes[len(links) :])
    )
    guards = {
        n: Guard.from_fields([f or b"" for f in o.value]) for n, o in guard_replies.items() if isinstance(o, Answer)
    }
    return infos, {node: guard for node, guard in guards.items() if guard}


def _run_id(outcome: Outcome) -> str:
    if not isinstance(outcome, Answer):
        return ""
    lines = outcome.value.decode("utf-8", "replace").splitlines()
    return next((line[7:] for line in lines if line.startswith("run_id:")), "")


def _reason(outcome: Outcome) -> str:
    return outcome.reason if isinstance(outcome, Failed) else "its INFO reply has no run_id"
