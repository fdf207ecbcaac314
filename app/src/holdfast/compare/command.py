"""The `holdfast compare` command. It is read-only without --heal. ``Exit`` lists the exit codes."""

from __future__ import annotations

import json
import os
import sys
import time
from argparse import Namespace
from collections.abc import Callable
from contextlib import ExitStack, suppress
from enum import IntEnum
from typing import Any

from .. import settings
from ..errors import SettingsError
from ..nodes.guard import membership_mismatch
from ..nodes.poll import RegionNodes, with_current_members
from ..nodes.status import Statuses
from ..region.scan import Reads
from ..repair.plan import Stopped
from ..repair.verifier import finish_verification
from ..settings import NodeSettings
from ..telemetry import logs
from ..telemetry.audit import Audit
from .classify import KeyResult, can_heal, readable
from .heal import Healer
from .reader import RECHECK_SEC, Differences
from .report import Report, key_text

MIN_TIMEOUT_SEC = 2.0
PROGRESS_INTERVAL_SEC = 5.0


class Exit(IntEnum):
    IDENTICAL = 0
    USAGE = 2
    UNREAD = 3
    DIFFER = 4


def execute(arguments: Namespace) -> int:
    """Run the command and return its exit code. Raises SettingsError."""
    if (arguments.key is None) != (arguments.face is None):
        raise SettingsError("compare: --key and --mode must be given together, because each mode has its own keyspace")
    config = with_current_members(settings.load_nodes(os.environ))
    hide = Audit(*settings.load_audit(os.environ)).hide
    logs.configure("ERROR", {"mode": "compare"}, sys.stderr)
    key = None if arguments.key is None else f"{arguments.face}:{arguments.key}".encode("utf-8", "surrogateescape")
    if arguments.heal:
        with suppress(Stopped):  # the node is then reported as unread
            finish_verification(config)
    with ExitStack() as stack:
        healer = stack.enter_context(Healer(settings.load(os.environ))) if arguments.heal else None
        return Command(config, hide, key, arguments.json).run(healer)


class Command:
    """One run of the command. ``key`` is a single key including its mode prefix, or None to compare all keys."""

    def __init__(self, config: NodeSettings, hide: Callable[[str], str], key: bytes | None, as_json: bool) -> None:
        self._config, self._hide, self._key, self._json = config, hide, key, as_json
        self._started = self._last_progress = time.monotonic()

    def run(self, healer: Healer | None) -> int:
        report, result = self._compare(healer)
        heal_fields: dict[str, Any] = {} if healer is None else {"healed": 0}
        if healer is not None and report.healable:
            before, healed = report, healer.healed
            report, result = self._compare(None)
            heal_fields = {"healed": healed, "problems": dict(healer.problems), "before": before.as_json(self._hide)}
            if not self._json:
                sys.stdout.write(f"{before.text(self._hide)}\nHealed {healed:,} of {before.differ:,}. After healing:\n")
                sys.stdout.writelines(
                    f"Not healed: {count:,} x {reason}\n" for reason, count in healer.problems.items()
                )
        if self._json:
            sys.stdout.write(json.dumps(report.as_json(self._hide) | heal_fields) + "\n")
        else:
            if result is not None and result.entries:
                sys.stdout.write(key_text(result, self._config.region, self._hide))
            sys.stdout.write(report.text(self._hide))
        return int(Exit.UNREAD if report.unread else Exit.DIFFER if report.differ else Exit.IDENTICAL)

    def _compare(self, healer: Healer | None) -> tuple[Report, KeyResult | None]:
        """Return the report and, with --key, the result for that key."""
        config, names = self._config, tuple(self._config.nodes)
        timeout = max(MIN_TIMEOUT_SEC, config.network_timeout_sec)
        report = Report(config.region, {n: a.host for n, a in config.nodes.items()})
        with (
            RegionNodes(config.nodes, config.redis, timeout) as poller,
            Reads(config.nodes, config.redis, timeout, contents=True) as reads,
        ):
            before = poller.poll().wait()
            if reason := membership_mismatch((s.guard for s in before.values()), names):
                raise SettingsError(reason)
            nodes, unread = readable(before, config.region)
            scan = Differences(reads, names, nodes, unread, config.max_clock_drift_ms, self._progress)
            key_result = None
            if self._key is not None:
                key_result = self._compare_key(scan, self._key)
                self._record_and_heal(report, [key_result], healer)
                report.keys = 1
            elif len(nodes) > 1:
                for results in scan.batches():
                    self._record_and_heal(report, results, healer)
                report.keys = scan.keys
            report.unread = scan.unread | _changed_nodes(before, poller.poll().wait(), nodes)
        return report, key_result

    def _compare_key(self, scan: Differences, key: bytes) -> KeyResult:
        [result] = scan.compare_keys([key])
        if result.difference:
            time.sleep(RECHECK_SEC)
            [result] = scan.compare_keys([key])
        return result

    def _record_and_heal(self, report: Report, results: list[KeyResult], healer: Healer | None) -> None:
        for result in results:
            report.add(result)
        if healer is not None:
            healer.heal([result for result in results if can_heal(result, report.need_repair)])

    def _progress(self, keys: int) -> None:
        now = time.monotonic()
        if now - self._last_progress >= PROGRESS_INTERVAL_SEC:
            self._last_progress = now
            sys.stderr.write(f"holdfast compare: {keys:,} keys compared in {now - self._started:.0f} s\n")


def _changed_nodes(before: Statuses, after: Statuses, nodes: tuple[str, ...]) -> dict[str, str]:
    """Return node -> reason for nodes whose reads are invalid because their process or data changed meanwhile."""
    reasons = {}
    for name in nodes:
        old_guard, new_guard = before[name].guard, after[name].guard
        if not after[name].reachable:
            reasons[name] = f"it became unreachable ({after[name].reason}). Next: holdfast health"
        elif after[name].run_id != before[name].run_id or old_guard is None or new_guard is None:
            reasons[name] = "it restarted during the comparison. Run the command again"
        elif (old_guard.incarnation, old_guard.state) != (new_guard.incarnation, new_guard.state):
            reasons[name] = "its guard changed during the comparison. Run the command again"
    return reasons
