"""`holdfast bootstrap`: writes the first guard to blank nodes. Safe to run at any time, and concurrently.

- All nodes are reachable, distinct and blank: each becomes a *member*. This is refused if a node of the other region
  has a guard, because that region is or was active and this would cause a split brain. It is also refused while a
  primary there is loading its data and cannot show its guard.
- Some node has a guard: reachable blank nodes become *recovering*, and nothing else changes.
- No node has a guard and one is unreachable: nothing changes, because that node may already be a member.
- Some node is a replica (a standby region): nothing changes, and this is not an error.
- A node has data but no guard: nothing changes, and an operator must decide.
- The recorded membership differs from NODES: nothing changes. Guards from an older release record no membership. They
  get that of NODES once a majority of the nodes have guards and none is blank. So an upgrade must not change NODES at
  the same time, which the playbooks enforce.
"""

from __future__ import annotations

import secrets
import time
from dataclasses import dataclass, field
from typing import Any

from ..nodes import scripts
from ..nodes.command import Answer, Failed
from ..nodes.guard import MEMBER, RECOVERING, Guard, membership_mismatch, recorded, recorded_by
from ..nodes.links import Links
from ..nodes.poll import RegionNodes
from ..nodes.status import hidden, majority
from ..settings import NodeSettings

#: A node rejects its first *member* guard if it arrives later than this after the inspection, by the node's clock.
STAMP_WITHIN_MS = 3000
OK, UNREACHABLE_NODE, DATA_WITHOUT_GUARD, WRONG_NODE, OTHER_REGION = 0, 3, 4, 5, 6


@dataclass(slots=True)
class NodeState:
    """One inspected node.

    ``state`` is its guard's state, or one of blank, data_without_guard, foreign, duplicate, replica and unreachable.
    """

    state: str
    reason: str = ""
    run_id: str = ""
    clock_ms: int = 0
    stamped: bool = False
    guard: Guard | None = None
    #: Whether this run added the membership to the node's guard.
    recorded: bool = False


@dataclass(slots=True)
class Report:
    nodes: dict[str, NodeState]
    check: bool
    exit_code: int = OK
    messages: list[str] = field(default_factory=list)

    def as_json(self) -> dict[str, Any]:
        """Return the report for JSON output. With --check, "changed" says whether anything would change."""
        nodes: dict[str, Any] = {}
        for name, node in self.nodes.items():
            nodes[name] = {"state": node.state, "stamped": node.stamped and not self.check}
            if self.check and node.stamped:
                nodes[name]["would_stamp"] = True
            if node.recorded:
                nodes[name]["would_record" if self.check else "recorded"] = True
            if node.reason:
                nodes[name]["reason"] = node.reason
        result: dict[str, Any] = {
            "changed": any(s.stamped or s.recorded for s in self.nodes.values()),
            "nodes": nodes,
        }
        if self.check:
            result["check"] = True
        if self.messages:
            result["messages"] = self.messages
        return result


class Bootstrap:
    def __init__(self, settings: NodeSettings) -> None:
        self._settings = settings
        self._links = Links(settings.nodes, settings.redis, settings.network_timeout_sec)
        self._timeout = settings.network_timeout_sec * 2

    def run(self, check: bool) -> Report:
        """Inspect the nodes and write the missing guards. With ``check``, change nothing."""
        with self._links:
            report = Report({name: self._inspect(name) for name in self._links}, check)
            self._find_duplicates(report)
            self._decide(report)
        return report

    def _decide(self, report: Report) -> None:
        states = {name: node.state for name, node in report.nodes.items()}
        wrong = [n for n, s in states.items() if s in ("foreign", "duplicate")]
        data = [n for n, s in states.items() if s == "data_without_guard"]
        down = [n for n, s in states.items() if s == "unreachable"]
        blank = [n for n, s in states.items() if s == "blank"]
        guarded = set(states) - {*wrong, *data, *down, *blank}
        other_nodes = membership_mismatch((report.nodes[n].guard for n in guarded), states)
        if wrong:
            report.exit_code = WRONG_NODE
            report.messages.append(f"{', '.join(wrong)}: wrong node, or one server listed twice; correct NODES")
        elif data:
            report.exit_code = DATA_WITHOUT_GUARD
            report.messages.append(
                f"{', '.join(data)}: has data but no guard; nothing was changed. Find out where the data came from, "
                "and wipe the node if it is not needed"
            )
        elif other_nodes:
            report.exit_code = WRONG_NODE
            report.messages.append(f"{other_nodes}; nothing was changed")
        elif "replica" in states.values():
            report.messages.append(
                "the nodes are replicas of another region, and a standby needs no bootstrap; nothing was changed"
            )
        elif guarded:
            self._stamp_late(report, blank)
            self._record_membership(report, sorted(guarded), blank)
        elif down:
            report.exit_code = UNREACHABLE_NODE
            report.messages.append(
                f"{', '.join(down)}: unreachable, and no other node has a guard; nothing was changed. Start it and "
                "run this again"
            )
        else:
            self._stamp_first(report, blank)

    def _stamp_first(self, report: Report, blank: list[str]) -> None:
        """Make a blank region's nodes members, unless a reachable peer has a guard or its guard cannot be read."""
        guarded, unreadable = self._inspect_peers()
        if guarded:
            report.exit_code = OTHER_REGION
            report.messages.append(
                f"{', '.join(blank)}: empty, but the other region has guards ({', '.join(guarded)}), so it is or was "
                "active and bootstrapping would cause a split brain; nothing was changed. Make these nodes replicas "
                "of the other region (REPLICAOF), or clear PEER_NODES if that region no longer exists"
            )
            return
        if unreadable:
            report.exit_code = UNREACHABLE_NODE
            report.messages.append(
                f"{', '.join(blank)}: empty, but the guards of reachable nodes in the other region cannot be read "
                f"({', '.join(unreadable)}); nothing was changed. Run this again when they are ready"
            )
            return
        for name in blank:
            self._stamp(report, name, MEMBER, recorded(report.nodes))

    def _inspect_peers(self) -> tuple[list[str], list[str]]:
        """Describe the other region's nodes that have a guard, and the reachable ones whose guard is unreadable."""
        if not self._settings.peers:
            return [], []
        with RegionNodes(self._settings.peers, self._settings.redis, self._timeout) as peers:
            statuses = peers.poll().wait()
        guards = {n: s.guard for n, s in statuses.items() if s.guard is not None}
        guarded = [f"{n}: {g.state} in {g.region} at region epoch {g.region_epoch}" for n, g in guards.items()]
        return guarded, [f"{n}: {reason}" for n, reason in hidden(statuses).items()]

    def _stamp_late(self, report: Report, blank: list[str]) -> None:
        """Mark blank nodes of an initialized region as recovering, after letting any concurrent bootstrap finish."""
        if blank and not report.check:
            time.sleep(STAMP_WITHIN_MS / 1000 + 0.2)
            for name in blank:
                report.nodes[name] = self._inspect(name)
        for name in blank:
            if report.nodes[name].state == "blank":
                self._stamp(report, name, RECOVERING, recorded_by(s.guard for s in report.nodes.values()))

    def _record_membership(self, report: Report, guarded: list[str], blank: list[str]) -> None:
        """Add the membership to guards that an older release wrote."""
        names, known = recorded(report.nodes), recorded_by(report.nodes[n].guard for n in guarded)
        if not known and (blank or len(guarded) < majority(len(report.nodes))):
            return
        for name in guarded:
            node = report.nodes[name]
            if node.guard is None or node.guard.nodes:
                continue
            node.recorded = True
            if not report.check:
                args = [*node.guard.expectation(node.guard.state), names]
                [reply] = self._links.run([(name, scripts.GUARD_RECORD, [scripts.GUARD], args)], self._timeout)
                # A failure is harmless: an app instance (nodes/pool.py) or the next run will record the membership.
                node.recorded = isinstance(reply, Answer) and reply.value == [b"OK", names.encode()]

    def _inspect(self, name: str) -> NodeState:
        # Read the guard last, so that a concurrently written guard is not mistaken for data without a guard.
        plain = (("INFO", "server"), ("DBSIZE",), ("TIME",))
        info, size, clock = self._links.plain([(name, command) for command in plain], self._timeout).wait()
        [guard_reply] = self._links.run([(name, scripts.GUARD_READ, [scripts.GUARD], [])], self._timeout)
        for reply in (info, size, clock, guard_reply):
            if isinstance(reply, Failed):
                replica = reply.reason in ("readonly", "masterdown")
                return NodeState("replica" if replica else "unreachable", reply.reason)
        run_id = next((ln[7:] for ln in _text(info).splitlines() if ln.startswith("run_id:")), "")
        seconds, micros = clock.value  # type: ignore[union-attr]
        node = NodeState("", "", run_id, int(seconds) * 1000 + int(micros) // 1000)
        guard = Guard.from_fields(guard_reply.value[1])  # type: ignore[union-attr]
        if guard is not None:
            ours = guard.region == self._settings.region and guard.node == name
            node.state, node.guard = guard.state if ours else "foreign", guard
            if not ours:
                node.reason = f"the guard belongs to node {guard.node} in region {guard.region}"
        else:
            node.state = "blank" if size.value == 0 else "data_without_guard"  # type: ignore[union-attr]
        return node

    def _find_duplicates(self, report: Report) -> None:
        first: dict[str, str] = {}
        for name, node in report.nodes.items():
            if not node.run_id:
                continue
            if node.run_id in first:
                node.state, node.reason = "duplicate", f"the same server as {first[node.run_id]}"
            first.setdefault(node.run_id, name)

    def _stamp(self, report: Report, name: str, state: str, nodes: str) -> None:
        node = report.nodes[name]
        if report.check:
            node.stamped = True
            return
        args = [
            state,
            self._settings.region,
            name,
            1,
            1,
            secrets.token_hex(16),
            node.run_id,
            node.clock_ms + STAMP_WITHIN_MS,
            nodes,
        ]
        [reply] = self._links.run([(name, scripts.BOOTSTRAP_STAMP, [scripts.GUARD], args)], self._timeout)
        if isinstance(reply, Failed):
            node.state, node.reason = "unreachable", reply.reason
            report.exit_code = UNREACHABLE_NODE
            report.messages.append(f"{name}: failed while writing its guard ({reply.reason}); run this again")
            return
        outcome = reply.value[0]
        if outcome == b"OK":
            node.state, node.stamped = state, True
        elif outcome == b"EXISTS":
            # Another bootstrap won the race, which is harmless. Report the node's current state.
            current = self._inspect(name)
            node.state, node.reason = current.state, current.reason
        else:
            report.exit_code = UNREACHABLE_NODE if outcome == b"CHANGED" else DATA_WITHOUT_GUARD
            report.messages.append(f"{name}: changed during the bootstrap; run this again")


def _text(reply: Answer | Failed) -> str:
    return reply.value.decode("utf-8", "replace") if isinstance(reply, Answer) else ""
