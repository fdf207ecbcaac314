"""The command `holdfast compare`. It changes nothing, unless it is told to heal. Exit codes: ``Exit``."""

from __future__ import annotations

import json
import os
import sys
import time
from argparse import Namespace
from collections.abc import Callable
from contextlib import ExitStack
from enum import IntEnum
from typing import Any

from .. import settings
from ..errors import SettingsError
from ..nodes.guard import differing
from ..nodes.look import RegionNodes, as_counted
from ..nodes.status import Statuses
from ..region.walk import Reads
from ..settings import NodeSettings
from ..telemetry import logs
from ..telemetry.audit import Audit
from .heal import Healer
from .judge import Found, can_heal, readable
from .reader import AGAIN_SEC, Differences
from .report import Report, key_text

LOOK_SEC = 2.0
TELL_SEC = 5.0


class Exit(IntEnum):
    ALIKE = 0
    USAGE = 2
    UNREAD = 3
    DIFFER = 4


def execute(arguments: Namespace) -> int:
    """Raises SettingsError."""
    if (arguments.key is None) != (arguments.face is None):
        raise SettingsError("compare: --key and --mode must be given together, because each mode has its own keyspace")
    given = as_counted(settings.load_nodes(os.environ))
    hide = Audit(*settings.load_audit(os.environ)).hide
    logs.configure("ERROR", {"mode": "compare"}, sys.stderr)
    key = None if arguments.key is None else f"{arguments.face}:{arguments.key}".encode("utf-8", "surrogateescape")
    with ExitStack() as open_:
        healer = open_.enter_context(Healer(settings.load(os.environ))) if arguments.heal else None
        return Command(given, hide, key, arguments.json).run(healer)


class Command:
    """``key``: with the face's prefix; None: all."""

    def __init__(self, given: NodeSettings, hide: Callable[[str], str], key: bytes | None, as_json: bool) -> None:
        self._given, self._hide, self._key, self._json = given, hide, key, as_json
        self._began = self._told = time.monotonic()

    def run(self, healer: Healer | None) -> int:
        report, found = self._compare(healer)
        told: dict[str, Any] = {} if healer is None else {"healed": 0}
        if healer is not None and report.healable:
            before, healed = report, healer.healed
            report, found = self._compare(None)
            told = {"healed": healed, "problems": dict(healer.problems), "before": before.as_json(self._hide)}
            if not self._json:
                sys.stdout.write(f"{before.text(self._hide)}\nHealed {healed:,} of {before.differ:,}. After healing:\n")
                sys.stdout.writelines(f"Not healed: {count:,} x {why}\n" for why, count in healer.problems.items())
        if self._json:
            sys.stdout.write(json.dumps(report.as_json(self._hide) | told) + "\n")
        else:
            if found is not None and found.held:
                sys.stdout.write(key_text(found, self._given.region, self._hide))
            sys.stdout.write(report.text(self._hide))
        return int(Exit.UNREAD if report.unread else Exit.DIFFER if report.differ else Exit.ALIKE)

    def _compare(self, healer: Healer | None) -> tuple[Report, Found | None]:
        """The second is the one key, if only one is compared."""
        given, names = self._given, tuple(self._given.nodes)
        timeout = max(LOOK_SEC, given.network_timeout_sec)
        report = Report(given.region, {n: a.host for n, a in given.nodes.items()})
        with (
            RegionNodes(given.nodes, given.redis, timeout) as looks,
            Reads(given.nodes, given.redis, timeout, contents=True) as reads,
        ):
            before = looks.ask().wait()
            if why := differing((s.guard for s in before.values()), names):
                raise SettingsError(why)
            nodes, unread = readable(before, given.region)
            compared = Differences(reads, names, nodes, unread, given.max_clock_drift_ms, self._progress)
            one = None
            if self._key is not None:
                one = self._look_at(compared, self._key)
                self._note(report, [one], healer)
                report.keys = 1
            elif len(nodes) > 1:
                for found in compared.found():
                    self._note(report, found, healer)
                report.keys = compared.keys
            report.unread = compared.unread | _changed(before, looks.ask().wait(), nodes)
        return report, one

    def _look_at(self, compared: Differences, key: bytes) -> Found:
        [found] = compared.look([key])
        if found.differs:
            time.sleep(AGAIN_SEC)
            [found] = compared.look([key])
        return found

    def _note(self, report: Report, found: list[Found], healer: Healer | None) -> None:
        for one in found:
            report.add(one)
        if healer is not None:
            healer.heal([one for one in found if can_heal(one, report.much)])

    def _progress(self, keys: int) -> None:
        now = time.monotonic()
        if now - self._told >= TELL_SEC:
            self._told = now
            sys.stderr.write(f"holdfast compare: {keys:,} keys compared in {now - self._began:.0f} s\n")


def _changed(before: Statuses, now: Statuses, nodes: tuple[str, ...]) -> dict[str, str]:
    """What was read counts only if it came from the same processes and histories throughout."""
    found = {}
    for name in nodes:
        was, held = before[name].guard, now[name].guard
        if not now[name].reachable:
            found[name] = f"it became unreachable ({now[name].reason}). Next: holdfast health"
        elif now[name].run_id != before[name].run_id or was is None or held is None:
            found[name] = "it restarted during the comparison. Run the command again"
        elif (was.incarnation, was.state) != (held.incarnation, held.state):
            found[name] = "its guard changed during the comparison. Run the command again"
    return found
