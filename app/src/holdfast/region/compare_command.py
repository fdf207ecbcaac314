"""The `holdfast region compare` command: lists the old region's unreplicated writes after a failover.

Run it in a container of the old region, before its nodes become replicas. ``Exit`` lists the exit codes.
"""

from __future__ import annotations

import json
import sys
import time
from argparse import Namespace
from dataclasses import replace
from datetime import UTC, datetime
from enum import IntEnum
from typing import Any

from .. import kinds
from ..errors import SettingsError
from ..nodes.poll import RegionNodes
from ..nodes.status import Statuses
from ..settings import NodeSettings
from ..telemetry.audit import Audit
from .compare import AP, CONFLICT, CP, DRILL_PREFIX, SAFE, UNDONE, Entry, Plan, plan
from .compare_reader import Comparison, Lost, ServingUnread
from .lost_writes import STDOUT, Content, LostFile, there_field
from .scan import Reads
from .serving import RegionRefused

MIN_TIMEOUT_SEC = 2.0
EXAMPLES = 10


class Exit(IntEnum):
    OK = 0
    USAGE = 2
    INCOMPLETE = 3
    FOUND = 4
    REFUSED = 6


class CompareCommand:
    def __init__(self, settings: NodeSettings, audit: Audit) -> None:
        self._settings, self._audit = settings, audit
        self._found = {mode: {SAFE: 0, CONFLICT: 0, UNDONE: 0, "unacknowledged": 0, "drill": 0} for mode in (CP, AP)}
        self._examples: list[dict[str, Any]] = []

    def run(self, arguments: Namespace) -> int:
        settings = self._settings
        if not settings.peers:
            raise SettingsError("PEER_NODES is not set: list the nodes of the active region")
        settings.refuse_unknown("--without", arguments.without)
        settings.refuse_unknown("--without-peer", arguments.without_peer)
        timeout = max(MIN_TIMEOUT_SEC, settings.network_timeout_sec)
        pollers = [RegionNodes(nodes, settings.redis, timeout) for nodes in (settings.nodes, settings.peers)]
        for poller in pollers:
            poller.start()
        try:
            return self._compare(arguments, pollers)
        except RegionRefused as error:
            sys.stderr.write(f"holdfast region: {error}; nothing was compared\n")
            self._print_summary({"result": "refused"}, arguments)
            return int(Exit.REFUSED)
        finally:
            for poller in pollers:
                poller.stop()

    def _compare(self, arguments: Namespace, pollers: list[RegionNodes]) -> int:
        settings, started = self._settings, time.time()
        without = frozenset(arguments.without)
        own, peers = self._poll(pollers)
        planned = plan(own, peers, settings.region, without, frozenset(arguments.without_peer))
        access, timeout = settings.redis, settings.network_timeout_sec
        out = LostFile(arguments.out)
        try:
            with (
                Reads(settings.nodes, access, timeout) as own_reads,
                Reads(settings.peers, access, timeout, ServingUnread) as peer_reads,
            ):
                silent = len(settings.nodes) - len(planned.read)
                comparison, problem = None, ""
                try:
                    planned = _with_floors_and_time(planned, peer_reads)
                    comparison = Comparison(planned, own_reads, peer_reads, silent)
                    for lost in comparison.lost():
                        out.line(self._record(lost))
                except ServingUnread as error:
                    problem = f"{error.node} in the other region: {error.why}"
            unread = dict(planned.unread if comparison is None else comparison.unread)
            self._check_unchanged(pollers, own, peers, planned, unread)
            problem = problem or "; ".join(f"{n}: {reason}" for n, reason in unread.items())
            summary = {
                "type": "summary",
                "complete": not problem,
                "region": settings.region,
                "serving": planned.serving.region,
                "epoch": planned.serving.epoch,
                "parted_epoch": planned.serving.diverged_epoch,
                "restored": planned.serving.restored,
                "started": _stamp(started),
                "ended": _stamp(time.time()),
                "lines": out.lines,
                "keys": comparison.keys if comparison else 0,
                "found": self._found,
                **(comparison.counts if comparison else {}),
                "problem": problem,
                "without": sorted(without),
                "without_peers": sorted(arguments.without_peer),
                "examples": self._examples,
            }
            out.end(summary)
        except BaseException:
            out.abandon()
            raise
        return self._finish(summary, arguments)

    def _finish(self, summary: dict[str, Any], arguments: Namespace) -> int:
        code = Exit.INCOMPLETE if summary["problem"] else Exit.FOUND if summary["lines"] else Exit.OK
        self._audit.record(
            "REGION_COMPARED", region=summary["region"], serving=summary["serving"], epoch=summary["epoch"],
            lines=summary["lines"], complete=summary["complete"],
        )  # fmt: skip
        if code == Exit.INCOMPLETE:
            sys.stderr.write(
                f"holdfast region: comparison incomplete: {summary['problem']}; fix that and run this again, or "
                "exclude a permanently lost node with --without\n"
            )
        shown = {k: v for k, v in summary.items() if k != "type"}
        shown["examples"] = [{**e, "key": self._audit.hide(e["key"])} for e in self._examples]
        self._print_summary({"result": code.name.lower(), **shown}, arguments)
        return int(code)

    def _print_summary(self, summary: dict[str, Any], arguments: Namespace) -> None:
        """Print the summary, to standard error if the list of writes goes to standard output."""
        (sys.stderr if arguments.out == STDOUT else sys.stdout).write(json.dumps(summary) + "\n")

    def _poll(self, pollers: list[RegionNodes]) -> tuple[Statuses, Statuses]:
        polls = [poller.poll() for poller in pollers]
        own, peers = (poll.wait() for poll in polls)
        return own, peers

    def _check_unchanged(
        self, pollers: list[RegionNodes], own: Statuses, peers: Statuses, planned: Plan, unread: dict[str, str]
    ) -> None:
        """Add to ``unread`` each node whose process, role or guard changed during the comparison."""
        own_now, peers_now = self._poll(pollers)
        for names, before, now, suffix in (
            (planned.read, own, own_now, ""),
            (planned.voters, peers, peers_now, " in the other region"),
        ):
            for name in names:
                if not now[name].reachable:
                    unread.setdefault(name + suffix, f"unreachable: {now[name].reason}")
                elif now[name].run_id != before[name].run_id:
                    unread.setdefault(name + suffix, "it restarted during the comparison")
                elif now[name].role == "replica" or _differs(before[name].guard, now[name].guard):
                    unread.setdefault(name + suffix, "its guard or role changed during the comparison")

    def _record(self, lost: Lost) -> dict[str, Any]:
        result, key = lost.classification, lost.key[3:].decode("utf-8", "surrogateescape")
        drill, counts = key.startswith(DRILL_PREFIX), self._found[lost.mode]
        record = {"face": lost.mode, "key": key, **Content.stored(result.old.kind, lost.value).fields()}
        record |= {"version": result.old.written, "nodes": list(result.nodes), "class": result.verdict}
        record |= {"there": _there(result.there)}
        if lost.mode == CP:
            record["acknowledged"] = result.acknowledged
        if drill:
            record["drill"] = True
            counts["drill"] += 1
        else:
            counts[result.verdict] += 1
            counts["unacknowledged"] += not result.acknowledged
            if len(self._examples) < EXAMPLES:
                self._examples.append({k: record[k] for k in ("face", "key", "kind", "class", "version")})
        return record


def _with_floors_and_time(planned: Plan, peers: Reads) -> Plan:
    floors: dict[str, list[str]] = {CP: [], AP: []}
    for node in planned.voters:
        for mode, key in ((CP, "holdfast:cp"), (AP, "holdfast:ap")):
            floors[mode].append((peers.plain(node, "HGET", key, "floor").result() or b"").decode())
    # Comparing the floors as strings is enough: only their region epoch is used, and a version starts with it.
    serving = replace(planned.serving, floors={f: max(v) for f, v in floors.items()})
    clocks = [peers.plain(node, "TIME").result() for node in planned.voters]
    serving = replace(serving, now_ms=min(int(seconds) * 1000 + int(micros) // 1000 for seconds, micros in clocks))
    return Plan(planned.read, planned.unread, planned.voters, serving)


def _differs(before: Any, now: Any) -> bool:
    """Whether two readings of a guard differ in node or incarnation, or either is missing."""
    return before is None or now is None or (before.node, before.incarnation) != (now.node, now.incarnation)


def _there(held: Entry | None) -> dict[str, Any] | None:
    if held is None:
        return None
    return there_field(held.written, kinds.is_tombstone(held.kind), kinds.parse_leniently(held.kind).expires_ms)


def _stamp(seconds: float) -> str:
    return datetime.fromtimestamp(seconds, UTC).isoformat(timespec="seconds")
