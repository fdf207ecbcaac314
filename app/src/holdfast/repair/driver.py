"""Drives the procedures of repair/heal.py on real nodes: one round of requests at a time, all in parallel."""

from __future__ import annotations

import time
from typing import Any

from ..cp.contract import GuardMismatch, NotDone, Query, Store
from ..cp.storage import queried, query_word, stored
from ..nodes import joins, scripts
from ..nodes.command import Answer, Failed, Outcome
from ..nodes.guard import Guard
from ..nodes.links import Call, Links, drive
from ..nodes.scripts import Script
from ..settings import NodeSettings
from .plan import (
    Compare,
    Done,
    DropKeys,
    Fetch,
    Fetched,
    Floor,
    Inspect,
    Merge,
    NodeState,
    Older,
    Page,
    Promise,
    Round,
    Rows,
    Step,
    StepReply,
    Steps,
    SwapGuard,
)
from .verify_scripts import verify_command, verify_reply
from .verify_steps import VerifyStep

#: The SCAN COUNT and the size limit of one fetch. Both keep a call from blocking a node for over a few milliseconds.
PAGE_KEYS, FETCH_BYTES = 500, 256 * 1024
#: Pause after a round in which some node did not answer.
PAUSE_SEC = 0.3


class RepairNodes:
    """A context manager for the connections that a repair uses."""

    def __init__(self, settings: NodeSettings) -> None:
        self.names = tuple(settings.nodes)
        self._timeout = max(2.0, settings.network_timeout_sec * 3)
        self._links = Links(settings.nodes, settings.redis, settings.network_timeout_sec)

    def __enter__(self) -> RepairNodes:
        self._links.start()
        return self

    def __exit__(self, *_exc_info: object) -> None:
        self._links.stop()

    def drive[T](self, steps: Steps[T]) -> T:
        """Run a procedure to completion. Propagates its ``Stopped``."""
        return drive(steps, self._round)

    def ask(self, node: str, script: Script, keys: list[Any], args: list[Any]) -> Outcome:
        [outcome] = self.ask_all([(node, script, keys, args)])
        return outcome

    def ask_all(self, calls: list[Call]) -> list[Outcome]:
        """Run several scripts in parallel."""
        return self._links.run(calls, self._timeout)

    def _round(self, requests: Round) -> list[StepReply]:
        outcomes = self.ask_all([(node, *_command(request)) for node, request in requests])
        replies = [_parse_reply(request, outcome) for (_, request), outcome in zip(requests, outcomes, strict=True)]
        if any(isinstance(t, NotDone) for t in replies):
            time.sleep(PAUSE_SEC)
        return replies


def _fields(guard: Guard | None) -> list[Any]:
    if guard is None:
        return [""] * 6
    return [guard.state, guard.region, guard.node, guard.region_epoch, guard.membership_epoch, guard.incarnation]


def _command(step: Step) -> tuple[Script, list[Any], list[Any]]:
    if isinstance(step, Inspect):
        return scripts.REPAIR_LOOK, [scripts.GUARD, scripts.LEASE_KEY, scripts.CP_STATE], []
    if isinstance(step, SwapGuard):
        keys: list[Any] = [scripts.GUARD, scripts.PEERS, scripts.CP_STATE]
        args = [*_fields(step.expected), *_fields(step.new), step.history, step.new.nodes]
        args.append(joins.encode(step.new.joined, step.new.incarnation))
        return scripts.REPAIR_MOVE, keys, args if step.batch is None else [*args, step.batch]
    expected = step.guard.expectation(step.guard.state)
    if isinstance(step, VerifyStep):
        script, args = verify_command(step)
        return script, [scripts.GUARD, scripts.CP_STATE], [*expected, *args]
    if isinstance(step, Page):
        return scripts.REPAIR_PAGE, [scripts.GUARD], [*expected, step.cursor, PAGE_KEYS]
    if isinstance(step, Compare):
        return scripts.REPAIR_OLDER, [scripts.GUARD], [*expected, step.page]
    if isinstance(step, Fetch):
        return scripts.REPAIR_FETCH, [scripts.GUARD, *map(scripts.cp_key, step.keys)], [*expected, FETCH_BYTES]
    if isinstance(step, Merge):
        return scripts.REPAIR_MERGE, [scripts.GUARD, scripts.CP_STATE], [*expected, step.registers]
    if isinstance(step, Promise):
        return scripts.REPAIR_PROMISES, [scripts.GUARD], [*expected, step.promises]
    if isinstance(step, Floor):
        return scripts.REPAIR_FLOOR, [scripts.GUARD, scripts.CP_STATE], [*expected, step.floor]
    if isinstance(step, DropKeys):
        keys = [scripts.GUARD, scripts.CP_STATE, *(scripts.cp_key(key) for key, _ in step.rows)]
        return scripts.CP_COLLECT_DROP, keys, [*expected, "", *(tag for _, tag in step.rows)]
    keys = scripts.cp_keys(step.key)
    if isinstance(step.request, Query):
        return scripts.CP_QUERY, keys, [*expected, query_word(step.request)]
    if not isinstance(step.request, Store):
        raise TypeError(f"a repair only queries and stores: {step.request}")
    register = step.request.register
    return scripts.CP_STORE, keys, [*expected, register.tag, register.kind, register.value or b"", step.request.vouched]


def _parse_reply(step: Step, outcome: Answer | Failed) -> StepReply:
    if isinstance(outcome, Failed):
        return NotDone(outcome.reason, outcome.certain)
    head, *rest = outcome.value
    if head == b"GUARD":
        return GuardMismatch(Guard.from_fields(rest))
    if isinstance(step, VerifyStep):
        return verify_reply(step, rest) if head == b"OK" else NotDone(head.decode().lower(), True)
    if isinstance(step, Inspect):
        guard, others, run_id, floor, history, marked, batch, unverified, verifying, accepted = rest
        return NodeState(
            Guard.from_fields(guard),
            others == 0,
            run_id.decode(),
            floor.decode(errors="replace"),
            int(history) if history.isdigit() else 0,
            marked == b"1",
            batch.decode(errors="replace"),
            bool(unverified),
            bool(verifying),
            None if accepted is None else accepted.decode(errors="replace"),
        )
    if isinstance(step, SwapGuard | Promise | Floor | DropKeys):
        return Done()
    if isinstance(step, Page):
        return Rows(rest[0].decode(), rest[1].decode(), *rest[2:])
    if isinstance(step, Compare):
        fields = map(bytes.decode, rest[0])
        return Older(dict(zip(fields, fields, strict=True)))
    if isinstance(step, Fetch):
        return Fetched(*rest)
    if isinstance(step, Merge):
        return Done() if head == b"OK" else NotDone("floor", True)
    return stored(step.request.register, *rest) if isinstance(step.request, Store) else queried(*rest)
