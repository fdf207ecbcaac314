"""`holdfast switchover`: one host's worker in a planned switchover to its region (region/switchover.py).

runbooks/dr_failback.yml starts one on each host of that region, in a container that outlives the runbook's connection.
Nothing is fenced until all of them run.
"""

from __future__ import annotations

import secrets
import sys
import time
from argparse import Namespace
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import replace
from typing import Any

from .. import ticks
from ..nodes.command import Answer
from ..nodes.links import Links, drive
from ..nodes.poll import RegionNodes
from ..region import lease
from ..region.command import MOVE_WITHIN_MS, Exit, RegionCommand
from ..region.serving import RegionRefused
from ..region.switchover import Move, Step, Switchover, Vote
from ..settings import HostSettings
from ..telemetry.audit import Audit
from .host import Host

TIMEOUT_SEC, POLL_SEC = 2.0, 0.02
#: The timeouts for the other workers to start, and for the switchover itself.
START_SEC, WORK_SEC = 30.0, 50.0
#: The worker on the first node's host acts at once. The other workers join in this much later, in case it has died.
FALLBACK_DELAY_SEC = 3.0


class Worker:
    def __init__(self, settings: HostSettings, arguments: Namespace) -> None:
        self._settings, self._arguments = settings, arguments
        self._plan = Switchover(settings.peer_region, settings.region, arguments.epoch, settings.tombstone_grace_sec)
        self._old = RegionNodes(settings.peers, settings.redis, TIMEOUT_SEC)
        self._new = RegionNodes(settings.nodes, settings.redis, TIMEOUT_SEC)
        self._primaries = Links({n: settings.peers[n] for n in settings.local_nodes}, settings.redis, TIMEOUT_SEC)
        self._host = Host(settings, TIMEOUT_SEC)
        self._audit = Audit(secrets.token_hex(), False)
        self._delay = 0.0 if min(settings.nodes) in settings.local_nodes else FALLBACK_DELAY_SEC
        self._started = ticks.boottime()

    def run(self) -> int:
        """Return the exit code: REFUSED if nothing was committed, INCOMPLETE if the fence may still be in place."""
        failure = Exit.REFUSED
        with self._old, self._new, self._primaries, self._host.links:
            try:
                self._await_workers()
                drive(self._plan.decide(self._delay), self._perform)
                failure = Exit.INCOMPLETE
                self._detach()
                self._promote()
                self._demote()
            except (RegionRefused, TimeoutError) as error:
                sys.stderr.write(f"holdfast switchover: {error}\n")
                return Exit.INCOMPLETE if isinstance(error, TimeoutError) else failure
        return Exit.OK

    def _await_workers(self) -> None:
        """Wait for all workers. Each announces itself with CLIENT SETNAME, so a dead worker leaves no stale marker."""
        if reason := self._host.unwritable():
            raise RegionRefused(reason)
        name = f"switchover-{self._plan.epoch}"
        _broadcast(self._primaries, "PING")  # connect now, so that connecting does not add to the downtime
        with Links(self._settings.nodes, self._settings.redis, TIMEOUT_SEC) as nodes:
            while True:
                _broadcast(self._host.links, "CLIENT", "SETNAME", name)
                clients = _broadcast(nodes, "CLIENT", "LIST")
                missing = [node for node in nodes if f" name={name} " not in clients.get(node, "")]
                if not missing or self._plan.begun(self._new.poll(brief=True).wait()):
                    break
                if self._elapsed() > START_SEC:
                    raise RegionRefused(f"no worker started on the host of {', '.join(missing)}")
                time.sleep(0.1)
        self._started = ticks.boottime()

    def _elapsed(self) -> float:
        """Return the elapsed seconds. Raise TimeoutError after WORK_SEC, to stop a worker that was suspended."""
        if (seconds := ticks.boottime() - self._started) > WORK_SEC:
            raise TimeoutError(f"gave up after {WORK_SEC:g} s, because a node or another host's worker does not answer")
        return seconds

    def _perform(self, step: Step | Move | Vote) -> Any:
        match step:
            case Step.WAIT:
                time.sleep(POLL_SEC)
                return self._elapsed()
            case Step.POLL_OLD:
                return self._old.poll().wait()
            case Step.POLL_NEW:
                return self._new.poll().wait()
            case Vote(epoch, value):
                return self._old.vote(epoch, value)
            case Move():
                with ThreadPoolExecutor(len(step.seen)) as pool:
                    return list(pool.map(lambda node: self._move(step, node), step.guards))

    def _move(self, move: Move, node: str) -> None:
        status, guard, reason = move.seen[node], move.guards[node], self._arguments.reason
        if status.guard is None or status.clock_ms is None:
            return
        deadline = status.clock_ms + MOVE_WITHIN_MS
        if not self._old.move(
            node, status.run_id, status.guard, guard, not move.offer, reason, 0, deadline, move.offer
        ):
            event = "REGION_FENCED" if move.offer else "REGION_UNFENCED"
            self._audit.record(event, node=node, region_epoch=guard.region_epoch, reason=reason)

    def _detach(self) -> None:
        """Detach this host's replicas, while writes on their old primaries are paused.

        Without the pause, a single key expiring on an old primary would force a full resync when it is demoted. The
        pause ends before the old region's requests time out, so that they are refused rather than left with an unknown
        outcome.
        """
        self._elapsed()
        self._host.perform(lease.Step.SAVE_ROLE)
        _broadcast(self._primaries, "CLIENT", "PAUSE", int(self._settings.network_timeout_sec * 600), "WRITE")
        while True:
            with suppress(RegionRefused):
                return self._host.perform(lease.Step.DETACH)
            self._perform(Step.WAIT)

    def _promote(self) -> None:
        """Promote this region.

        Do not poll the old region: after the commit, that would only add a round trip to each step.
        """
        arguments = Namespace(**vars(self._arguments), action="promote", without=[], claim=False)
        due = self._elapsed() + self._delay
        while len(lease.voters(nodes := self._new.poll(brief=True).wait(), self._plan.new)) < len(nodes):
            if self._elapsed() >= due and all(node.primary for node in nodes.values()):
                RegionCommand(replace(self._settings, peers={}), self._audit, 0).run(arguments)
                due = self._elapsed() + 1
            self._perform(Step.WAIT)

    def _demote(self) -> None:
        """Demote the old primaries that need no full resync. The runbook resyncs the others, one at a time."""
        old, new = self._old.poll(brief=True).wait(), _broadcast(self._host.links, "INFO", "replication")
        commands = [
            (name, ("REPLICAOF", self._arguments.advertise or address.host, address.port))
            for name, address in self._settings.nodes.items()
            if old[name].primary and f"second_repl_offset:{(old[name].offset or 0) + 1}\r" in new.get(name, "")
        ]
        self._elapsed()
        self._primaries.plain(commands, TIMEOUT_SEC).wait()


def _broadcast(links: Links, *command: object) -> dict[str, str]:
    """Send a command to every node, and return the replies that arrived."""
    outcomes = zip(links, links.plain([(name, command) for name in links], TIMEOUT_SEC).wait(), strict=True)
    return {name: outcome.value.decode(errors="replace") for name, outcome in outcomes if isinstance(outcome, Answer)}
