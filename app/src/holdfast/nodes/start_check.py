"""What `serve` and `replicate` look at once, before they start: does a node answer, is each a server of its own and the
one that NODES says, and are these the nodes of which majorities were counted so far?

Two names of one server would be a false majority. The guards already keep such a pair from voting twice; a deployment
that is wired so must not start at all. Servers are told apart by Redis's run id, which no address, proxy or name can
change; which nodes there are, by the record in their guards. A node that is away now is not compared: its guard decides
when it comes.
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
from .guard import Guard, differing
from .links import Links

#: How long to wait for the first node: the nodes may be starting with us.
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
            told, guards = _ask(links, settings.network_timeout_sec)
            servers = {name: run_id for name, one in told.items() if (run_id := _run_id(one))}
            if servers or time.monotonic() >= until:
                break
            time.sleep(PAUSE_SEC)
        if settings.witness is None:
            _refuse_if_armed(links, {n: g for n, g in guards.items() if n in servers}, settings.network_timeout_sec)
    _refuse_one_server_twice(settings, servers)
    _refuse_other_nodes(settings, guards)
    away = {name: problems.get(name) or _reason(told[name]) for name in links if name not in servers}
    if not servers:
        listed = "; ".join(f"{name} at {settings.nodes[name]}: {why}" for name, why in away.items())
        raise SettingsError(
            f"NODES: no node responded within {wait_sec:g} s ({listed}): start the nodes, or correct NODES, REDIS_TLS "
            "or the secret redis_password"
        )
    for name, why in away.items():
        event(LOG, logging.WARNING, "NODE_AWAY_AT_START", node=name, problem=why[:300])


def _refuse_if_armed(links: Links, guards: Mapping[str, Guard], seconds: float) -> None:
    """Without WITNESS a process takes no lease, so it would go on serving after the standby has taken over."""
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
    """A replica shows its source's guard, whose name it shares."""
    for name, guard in guards.items():
        if guard.node != name:
            raise SettingsError(
                f"NODES lists {name} at {settings.nodes[name]}, but the guard there identifies it as {guard.node}; "
                "correct NODES"
            )
    why = differing(guards.values(), settings.nodes, settings.changing)
    if why:
        raise SettingsError(why)


def _ask(links: Links, seconds: float) -> tuple[dict[str, Outcome], dict[str, Guard]]:
    """``INFO server`` of every node, and the guards of those that show one, all at once."""
    commands = [(node, command) for command in (("INFO", "server"), _GUARD) for node in links]
    outcomes = links.plain(commands, seconds).wait()
    told, shown = (dict(zip(links, part, strict=True)) for part in (outcomes[: len(links)], outcomes[len(links) :]))
    guards = {n: Guard.from_fields([f or b"" for f in o.value]) for n, o in shown.items() if isinstance(o, Answer)}
    return told, {node: guard for node, guard in guards.items() if guard}


def _run_id(outcome: Outcome) -> str:
    if not isinstance(outcome, Answer):
        return ""
    lines = outcome.value.decode("utf-8", "replace").splitlines()
    return next((line[7:] for line in lines if line.startswith("run_id:")), "")


def _reason(outcome: Outcome) -> str:
    return outcome.reason if isinstance(outcome, Failed) else "its INFO reply has no run_id"
