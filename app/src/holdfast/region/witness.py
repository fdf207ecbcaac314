"""The client for the witness, and the driver that runs the procedures of region/lease.py on real nodes."""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from typing import Any

from ..nodes import scripts
from ..nodes.command import Answer, Outcome
from ..nodes.links import Gathering, Links, drive
from ..nodes.poll import RegionNodes, list_clients
from ..settings import NodeSettings
from .auto import REPORT_STALE_MS, Report, View
from .lease import Action, Record, SetSwitch, Sleep, Step, Steps, Swap

NAME = "witness"


class Witness:
    """A client for the witness. Call ``start`` after any fork. An unconfigured witness appears unreachable."""

    def __init__(self, settings: NodeSettings, timeout_sec: float) -> None:
        self.links = Links({NAME: settings.witness} if settings.witness else {}, settings.redis, timeout_sec)
        self._timeout = timeout_sec

    def ask_region(self) -> Gathering[Outcome]:
        """Start reading which region the witness names."""
        return self.links.plain([(NAME, ("HGET", scripts.WITNESS, "region"))], self._timeout)

    def poll(self, *arguments: Any) -> View | None:
        """Read the witness, or return None if it does not answer.

        ``arguments`` can also send it a heartbeat or an agent's report: see witness_poll.lua.
        """
        reply = self._run(scripts.WITNESS_POLL, list(arguments))
        if reply is None:
            return None
        now_ms, words = reply[0], [word.decode() for word in reply[1]]
        fields = dict(zip(words[::2], words[1::2], strict=True))
        reports = [text.split(" ", 1) for name, text in fields.items() if name.startswith("agent:")]
        record = Record(
            fields.get("state", ""),
            fields.get("region", ""),
            int(fields.get("term", 0)),
            int(fields.get("epoch", 0)),
            fields.get("by", ""),
            fields.get("note", ""),
        )
        fresh = [Report(*json.loads(text)[:4]) for at, text in reports if abs(now_ms - int(at)) < REPORT_STALE_MS]
        return View(record, int(fields.get("beat", 0)), fresh)

    def clients(self) -> list[dict[str, str]] | None:
        return list_clients(self.links, self._timeout).get(NAME)

    def swap(self, old: Record, new: Record) -> bool:
        arguments = [old.state, old.region, old.term, new.state, new.region, new.term, new.epoch, new.by, new.note]
        return bool(self._run(scripts.WITNESS_SWAP, arguments))

    def _run(self, script: scripts.Script, arguments: list[Any]) -> Any:
        outcomes = self.links.run([(name, script, [scripts.WITNESS], arguments) for name in self.links], self._timeout)
        return next((outcome.value for outcome in outcomes if isinstance(outcome, Answer)), None)


def perform[R](
    steps: Steps[R],
    own: RegionNodes,
    peers: RegionNodes,
    witness: Witness,
    on_host: Callable[[Step], None] | None = None,
) -> R:
    """Run a procedure of region/lease.py. ``on_host`` performs SAVE_ROLE and DETACH, which only the agent can do."""

    def execute(step: Action) -> Any:
        match step:
            case Step.POLL_OWN:
                return own.poll().wait()
            case Step.POLL_PEERS:
                return peers.poll().wait()
            case Step.READ_WITNESS:
                return (view := witness.poll()) and view.record
            case Swap(old, new):
                return witness.swap(old, new)
            case SetSwitch(guard, off, term):
                return own.set_switch(guard, off, term)
            case Sleep(seconds):
                return time.sleep(seconds)
            case Step() if on_host is not None:
                return on_host(step)
        raise ValueError(step)

    return drive(steps, execute)
