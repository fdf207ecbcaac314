"""The agent's loop.

In the active region it sends heartbeats to the witness while the region has a quorum. In the standby it reports whether
it could take over, and does so when the active region is lost (region/detection.py). It keeps no state: after a restart
it resumes a takeover from the witness's claim, and waits out the leases again.
"""

from __future__ import annotations

import json
import logging
import secrets
import signal
import threading
import time
from argparse import Namespace
from dataclasses import replace

from .. import ticks
from ..nodes.guard import MEMBER
from ..nodes.poll import PendingPoll, RegionNodes
from ..nodes.status import Status, Statuses, majority, serving_epoch, with_last_heartbeat
from ..region import auto, lease, status_json
from ..region.auto import BLOCKED, PAUSED, REFUSED, Report, View
from ..region.command import Exit, RegionCommand
from ..region.detection import NO_LEASE, Detector, Loss, unreported_lease
from ..region.plan import UNREACHABLE_EPOCH_MARGIN, PromotionPlan
from ..region.serving import RegionRefused, to_self_fence
from ..region.witness import Witness, perform
from ..replicate import serve_metrics
from ..settings import AgentSettings
from ..telemetry import logs
from ..telemetry.audit import Audit
from ..telemetry.logs import LOG, event
from ..telemetry.metrics import Metrics
from . import record
from .host import Host

TIMEOUT_SEC = 2.0
#: The loop's period in the active region, and while waiting for other hosts to detach their nodes.
ACTIVE_SEC, DETACH_POLL_SEC = 2.0, 0.2
#: The agent that made the claim promotes the region. The other agents try this much later, in case it has died.
FALLBACK_DELAY_SEC = 3.0


class Agent:
    def __init__(self, settings: AgentSettings) -> None:
        self._settings, self._region = settings, settings.region
        self._name = f"{settings.region}/{settings.local_nodes[0]}"  # named after a node, as hosts may share a zone
        self._own = RegionNodes(settings.nodes, settings.redis, TIMEOUT_SEC)
        self._peers = RegionNodes(settings.peers, settings.redis, TIMEOUT_SEC)
        self._witness = Witness(settings, TIMEOUT_SEC)
        self._host = Host(settings, TIMEOUT_SEC)
        self._detector, self._observed = Detector(settings.peer_region, settings.detection_sec), time.monotonic()
        self._peer_poll: PendingPoll | None = None
        self._report = Report(self._region, list(settings.local_nodes), BLOCKED, "the agent is starting")
        self.state = lease.OFF

    def run(self) -> None:
        for links in (self._own, self._peers, self._witness.links, self._host.links):
            links.start()
        while True:
            started, period = time.monotonic(), ticks.PERIOD_SEC
            try:
                period = self._round()
            except Exception as error:
                LOG.exception("FAILOVER_AGENT_ERROR")
                self._set_report(BLOCKED, f"the agent of {self._name} fails: {error!r}")
            time.sleep(max(0.0, ticks.after(started, period) - time.monotonic()))

    def _round(self) -> float:
        """Run one iteration and return the seconds until the next."""
        own = self._own.poll(compact=True).wait()
        voters = lease.voters(own, self._region)
        active = len(voters) == len(own) or any(guard.state == MEMBER for guard in voters)
        if not active:
            view = self._witness.poll("report", self._name, json.dumps(self._report))
        elif sum(own[guard.node].is_confirmed for guard in voters) >= majority(len(own)):
            view = self._witness.poll("beat", self._region, max(guard.region_epoch for guard in voters))
        else:
            view = self._witness.poll()
        state, reason = auto.assess(view, own)
        if state != self.state:
            event(LOG, logging.INFO if state == lease.ARMED else logging.WARNING, "FAILOVER", state=state, why=reason)
        self.state = state
        if not active:
            return self._stand_by(own, view)
        self._detector, self._peer_poll = Detector(self._settings.peer_region, self._settings.detection_sec), None
        if view is not None:
            self._housekeeping(own, view.record)
        return ACTIVE_SEC

    def _housekeeping(self, own: Statuses, lease_record: lease.Record) -> None:
        if (lease_record.region, lease_record.state) == (
            self._region,
            lease.CLAIMED,
        ) and lease_record.by != lease.OPERATOR:
            if self._report.state == REFUSED:
                self._set_report("", "")
            try:
                record.write(self._settings.records_directory, lease_record, time.time())
            finally:
                self._fence_old_region(serving_epoch(own, self._region))
        self._perform(lease.spread(self._region, own, lease_record))

    def _fence_old_region(self, epoch: int) -> None:
        """Fence the old region, as its own replicators would if they could connect to this region.

        The old region has no lease, so it cannot serve. But unfenced, its nodes look like a split brain, which makes
        restarted nodes in this region wait for an operator's confirmation.
        """
        peers, reason = self._peers.poll().wait(), f"{self._region} took over at region epoch {epoch}"
        for node, (guard, fenced) in to_self_fence(peers, self._settings.peer_region, epoch, 0).items():
            problem = self._peers.move(node, peers[node].run_id, guard, fenced, False, reason)
            event(LOG, logging.WARNING, "REGION_FENCE", node=node, region_epoch=epoch, why=reason, problem=problem)

    def _stand_by(self, own: Statuses, view: View | None) -> float:
        now = time.monotonic()
        elapsed, self._observed = now - self._observed, now
        unchanged = self._detector.observe(own, view.beat if view else None, elapsed)
        own = {n: with_last_heartbeat(s, s.heartbeat_ms, unchanged[n]) for n, s in own.items()}
        paused, is_drill = self._host.lock()
        if view and (view.record.by == lease.OPERATOR or lease.unclaimable(view.record, own, self._region)):
            view = None  # below, None means that there is nothing to claim or resume
        if paused:
            self._set_report(PAUSED, paused)
            self._peer_poll = None
            return ticks.PERIOD_SEC
        if view and view.record.state == lease.CLAIMED:
            return self._take_over(view.record, own)

        # Start the poll in one round and collect it in the next, so that an unreachable region causes no delay.
        poll = self._peer_poll
        self._peer_poll = self._peers.poll(1.0) if view and self._detector.suspicious else None
        peers = poll.wait() if poll else None
        plan = auto.plan(self._status(own, peers), self._settings.peer_region, self._settings.rpo_sec)
        reason = self._host.unwritable() or ". ".join(plan["refusals"])
        if not view or not peers or not (loss := self._loss(own, peers)):
            self._set_report(BLOCKED if reason else "", reason)
            return ticks.PERIOD_SEC
        reason = reason or auto.missing_agents(view, list(own))
        self._set_report(REFUSED if reason else "", reason)
        if reason or auto.standby_readiness(view, list(own))[0] != lease.ARMED:
            return ticks.PERIOD_SEC
        return self._claim(view, plan, loss, lease.DRILL if is_drill else lease.AGENT)

    def _loss(self, own: Statuses, peers: Statuses) -> Loss | None:
        loss = self._detector.loss(own, peers)
        if loss and loss.cause == NO_LEASE and unreported_lease(self._witness.clients(), self._own.clients().values()):
            return None
        return loss

    def _status(self, own: Statuses, peers: Statuses | None) -> status_json.RegionStatus:
        """Build the planner's input. If the other region was not polled, plan as if it had just been lost."""
        peers = peers or dict.fromkeys(own, Status(False, "not polled"))
        return status_json.document(self._settings, own, peers)

    def _claim(self, view: View, plan: PromotionPlan, loss: Loss, by: str) -> float:
        note = {"at": time.time(), "agent": self._name, "from": self._settings.peer_region, "cause": loss.cause}
        note |= {"silence_seconds": round(loss.seconds, 1), "plan": plan["loss"] + plan["behind"]}
        epoch = max(plan["epoch"], view.record.epoch + UNREACHABLE_EPOCH_MARGIN)
        try:
            self._perform(lease.claim(self._region, epoch, by, json.dumps(note)))
        except RegionRefused as error:
            event(LOG, logging.WARNING, "FAILOVER_NOT_CLAIMED", why=str(error))
            return ticks.PERIOD_SEC
        event(LOG, logging.WARNING, "FAILOVER_CLAIMED", region_epoch=epoch, **note)
        return ticks.SLACK_SEC

    def _take_over(self, claim: lease.Record, own: Statuses) -> float:
        note = json.loads(claim.note)
        try:
            self._check_plan(own, None)
            self._perform(lease.detach())
            poll = self._peers.poll()
            if not (waited := self._perform(lease.await_expiry(claim))):
                if time.time() - note["at"] > auto.REPORT_STALE_MS / 1000:
                    raise RegionRefused("not every node was detached. Run `docker logs failover` on each host")
                return DETACH_POLL_SEC
            delay = 0.0 if note["agent"] == self._name else FALLBACK_DELAY_SEC
            time.sleep(delay)
            own = self._own.poll().wait()
            if len(lease.voters(own, self._region)) < len(own):
                self._check_plan(own, poll.wait(), lease.WAIT_SEC + delay)
                self._promote(claim, waited)
        except RegionRefused as error:
            self._set_report(REFUSED, f"the takeover stopped: {error}")
            return ticks.PERIOD_SEC
        return ticks.SLACK_SEC

    def _check_plan(self, own: Statuses, peers: Statuses | None, detached_sec: float = 0) -> None:
        """Check the plan again, because the claim may be arbitrarily old. Raises RegionRefused.

        ``detached_sec``, the wait since the replicas were detached, is added to the RPO. The measured lag grows during
        that wait, but the plan already allows for the writes made under the old region's last lease.
        """
        plan = auto.plan(self._status(own, peers), self._settings.peer_region, self._settings.rpo_sec + detached_sec)
        if plan["refusals"]:
            raise RegionRefused(". ".join(plan["refusals"]))

    def _promote(self, claim: lease.Record, waited: Statuses) -> None:
        """Promote without polling the other region: the plan has checked it, and each poll would cost a timeout."""
        command = RegionCommand(replace(self._settings, peers={}), Audit(secrets.token_hex(), False), 0, waited)
        arguments = Namespace(action="promote", epoch=claim.epoch, without=[], reason="automatic failover", claim=False)
        if command.run(arguments) != Exit.OK:
            raise RegionRefused(f"the promotion failed. Run `docker logs failover` on the host of {self._name}")

    def _perform[R](self, steps: lease.Steps[R]) -> R:
        return perform(steps, self._own, self._peers, self._witness, self._host.perform)

    def _set_report(self, state: str, reason: str) -> None:
        """Update this agent's report, and send it to the witness at once if the state changed.

        A new reason alone waits for the next round, because it may contain a number that changes constantly.
        """
        before, self._report = self._report, self._report._replace(state=state, reason=reason)
        if state != before.state:
            self._witness.poll("report", self._name, json.dumps(self._report))


def run(settings: AgentSettings) -> int:
    """Run the agent until SIGTERM or SIGINT, or until the Redis password changes.

    After a password change, Docker restarts the agent with the new password.
    """
    logs.configure("INFO", {"mode": "agent", "zone": settings.zone})
    agent, metrics = Agent(settings), Metrics("agent", ())
    metrics.per_label(
        "state",
        "failover_state",
        "1 for the state of automatic failover as this host's agent sees it.",
        lambda: {state: float(state == agent.state) for state in auto.STATES},
    )
    stop_signals = {signal.SIGTERM, signal.SIGINT}
    signal.pthread_sigmask(signal.SIG_BLOCK, stop_signals)
    serve_metrics(settings, metrics)
    threading.Thread(target=agent.run, name="agent", daemon=True).start()
    while (
        not signal.sigtimedwait(stop_signals, 5)
        and settings.password_file.read_text().strip() == settings.redis.password
    ):
        pass
    return 0
