"""`holdfast region auto`: shows, arms and disarms automatic failover."""

from __future__ import annotations

import os
import sys
import time

from ..nodes.poll import RegionNodes
from ..nodes.switch import parse
from ..settings import NodeSettings
from . import auto, lease
from .serving import RegionRefused
from .witness import Witness, perform

NOT_CONFIGURED = "there is no witness. Set witness_wanted in the inventory (docs/automatic-failover.md)"
#: How long to wait for the agents to report ready. They take a moment to notice that a runbook has ended or that the
#: nodes have changed roles.
REPORT_SEC = 6.0
_SUMMARIES = {
    lease.ARMED: "is armed: the standby takes over if the active region is lost",
    lease.OFF: "is off",
    auto.PAUSED: "is paused",
    auto.BLOCKED: "is blocked",
    auto.REFUSED: "was refused, so an operator must decide",
    auto.FAILED_OVER: "has taken place",
    auto.UNREACHABLE: "is in an unknown state",
}


def on_terminal() -> bool:
    """Whether stdout and stderr both go to a terminal.

    A container has no terminal, so the host's `holdfast` wrapper passes the answer in HOLDFAST_TERMINAL.
    """
    return os.environ.get("HOLDFAST_TERMINAL") == "1" or (sys.stdout.isatty() and sys.stderr.isatty())


def describe(result: auto.AutoStatus) -> str:
    if not result.get("state"):
        return "Nothing was changed."
    summary, reason = f"Automatic failover {_SUMMARIES[result['state']]}", result["reason"]
    return f"{summary}. {reason}" if reason == auto.ARM else f"{summary}: {reason}" if reason else f"{summary}."


class Auto:
    """Shows, arms and disarms automatic failover. Start the connections first. Methods may raise RegionRefused."""

    def __init__(self, settings: NodeSettings, own: RegionNodes, peers: RegionNodes, witness: Witness) -> None:
        self._settings, self._own, self._peers, self._witness = settings, own, peers, witness

    def run[R](self, steps: lease.Steps[R]) -> R:
        return perform(steps, self._own, self._peers, self._witness)

    def status(self) -> auto.AutoStatus:
        if self._settings.witness is None:
            return {"state": lease.OFF, "reason": NOT_CONFIGURED, "claimable": False}
        poll, view = self._own.poll(), self._witness.poll()
        own = poll.wait()
        state, reason = auto.assess(view, own)
        claimable = not lease.unclaimable(view.record if view else None, own, self._settings.region)
        return {"state": state, "reason": reason, "claimable": claimable}

    def arm(self) -> None:
        config = self._settings
        if config.witness is None:
            raise RegionRefused(NOT_CONFIGURED)
        if config.witness.host in {node.host for node in (*config.nodes.values(), *config.peers.values())}:
            raise RegionRefused(f"the witness shares {config.witness.host} with a node. Move it outside both regions")
        own = self._own.poll().wait()
        if not lease.voters(own, config.region):
            raise RegionRefused(f"{config.region} is not active. Run this in the active region")
        if disconnected := [n for n, s in self._peers.poll().wait().items() if s.role != "replica" or s.link != "up"]:
            raise RegionRefused(f"the standby's {', '.join(disconnected)} is not replicating. Run `holdfast health`")
        self._check_instances()
        self._check_agents(list(own))
        self.run(lease.arm(config.region))

    def _check_instances(self) -> None:
        for node, clients in self._own.leaseless_clients().items():
            if clients is None:
                raise RegionRefused(f"cannot list the clients of {node}: it is down, or playbooks/site.yml has not run")
            if clients:
                raise RegionRefused(
                    f"an instance on {', '.join(clients)} would serve without a lease: it is of an older release, or "
                    "has no WITNESS. Run playbooks/site.yml"
                )

    def _check_agents(self, nodes: list[str]) -> None:
        deadline = time.monotonic() + REPORT_SEC
        # Skip this check if the witness is unreachable or does not name this region: ``lease.arm`` refuses then.
        while (view := self._witness.poll()) and view.record.region == self._settings.region:
            state, reason = auto.standby_readiness(view, nodes)
            if state == lease.ARMED:
                return
            if time.monotonic() > deadline:
                raise RegionRefused(f"the standby could not take over: {reason}")
            time.sleep(0.25)

    def disarm(self, confirmed: bool, if_new: bool = False) -> list[str]:
        """Switch automatic failover off, and return the nodes on which it was switched off.

        With ``if_new``, do nothing if any voter's failover switch was already set in its current incarnation.
        """
        if self._settings.witness is None:
            raise RegionRefused(NOT_CONFIGURED)
        if if_new:
            own = self._own.poll().wait()
            voters = lease.voters(own, self._settings.region)
            if not voters or any(parse(own[g.node].failover).incarnation == g.incarnation for g in voters):
                return []
        return self.run(lease.disarm(self._settings.region, confirmed))
