"""CP registers on Redis: encodes requests for the cp_*.lua scripts and parses their replies."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from ..kinds import is_tombstone, is_value
from ..listing import PAGE_BYTES, bounds
from ..nodes import scripts
from ..nodes.command import FULL, Answer, Outcome, script_command
from ..nodes.group import Member
from ..nodes.guard import Guard
from ..nodes.pool import Nodes
from ..versions import VALUE
from .contract import Floored, Listed, NotDone, Prepare, Query, Range, Receiver, Register, Reply, Request, Store
from .damage import DAMAGED, screened, tag_limit
from .registers import EMPTY

UNINDEXED = "its key index is not built yet"


class RedisRegisters:
    """``contract.Storage`` on Redis for one operation, under the guards known when it was created.

    If a node is full, tombstones and a read's write-backs (``reading``) are retried using its memory reserve.
    """

    def __init__(self, nodes: Nodes, voters: Mapping[str, Guard], reading: bool = False) -> None:
        self._nodes, self._voters, self._reading = nodes, voters, reading

    def send(self, to: tuple[str, ...], request: Request, receiver: Receiver, phase: int) -> None:
        voters = self._voters
        others = [node for node in to if node not in voters]
        if others:
            to = tuple(node for node in to if node in voters)
        if isinstance(request, Range):
            self._list(to, request, receiver, phase)
        elif to:
            self._nodes.grouper.send(self._member(to, request, receiver, phase))
        for node in others:
            receiver.receive(node, phase, self._send_to_recovering(node, receiver.key, request, receiver.deadline))

    def _member(self, to: tuple[str, ...], request: Query | Prepare | Store, receiver: Receiver, phase: int) -> Member:
        args: tuple[str | bytes, ...]
        parse: Callable[..., Reply | NotDone]
        key, size = scripts.cp_key(receiver.key), len(receiver.key)
        if isinstance(request, Query):
            script, args, parse = scripts.CP_QUERY, (query_word(request),), queried
        elif isinstance(request, Prepare) and request.version:
            script, args, parse = scripts.CP_PREPARE_IF, (request.tag, request.version), _prepared
        elif isinstance(request, Prepare):
            script, args, parse = scripts.CP_PREPARE, (request.tag,), _prepared
        else:
            register, value = request.register, request.register.value or b""
            script, parse, size = scripts.CP_STORE, partial(stored, register), size + len(value)
            args = (register.tag, register.kind, value, request.vouched)

        limit = tag_limit(self._voters[to[0]].region_epoch)

        def answered(node: str, fields: Sequence[Any]) -> None:
            if receiver.wants(phase):
                reply = screened(parse(*fields), limit)
                if reply is DAMAGED:
                    self._nodes.report_damage(node)
                receiver.receive(node, phase, reply)

        def failed(node: str, outcome: Outcome) -> None:
            receiver.receive(node, phase, _not_done(outcome))

        member = Member(script, key, args, size, to, self._voters, receiver.deadline, answered, failed)
        if isinstance(request, Store) and (self._reading or is_tombstone(request.register.kind)):
            return replace(member, failed=partial(self._again_if_full, member))
        return member

    def _again_if_full(self, member: Member, node: str, outcome: Outcome) -> None:
        if outcome == FULL:
            self._nodes.grouper.send_alone(replace(member, script=scripts.CP_STORE_RESERVE, to=(node,)))
        else:
            member.failed(node, outcome)

    def _list(self, to: tuple[str, ...], request: Range, receiver: Receiver, phase: int) -> None:
        page = [*bounds(receiver.key, request.after), request.limit, PAGE_BYTES if request.values else 0]
        for node in to:
            args = [*self._voters[node].expectation(), *page]
            done = partial(_listed, partial(receiver.receive, node, phase))
            self._nodes.submit(node, script_command(scripts.CP_LIST, [scripts.GUARD], args, receiver.deadline, done))

    def _send_to_recovering(self, node: str, key: str, request: Request, deadline: float) -> NotDone:
        """Handle a request to a non-voting node: always fail it, but forward a store to one that is catching up.

        Forwarding keeps that node current. It may then hold the value, so the failure is reported as uncertain.
        """
        state = "unverified" if node in self._nodes.guards.distrusted else self._nodes.guard_state(node)
        reason = f"not voting ({state})"
        guard = self._nodes.guards.healing(node)
        if guard is None or not isinstance(request, Store):
            return NotDone(reason, True)
        register = request.register
        args = [*guard.expectation(guard.state), register.tag, register.kind, register.value or b"", ""]
        keys = scripts.cp_keys(key)
        self._nodes.send(node, scripts.CP_STORE, keys, args, deadline, lambda _result: None)
        return NotDone(reason, False)


def query_word(query: Query) -> str:
    """The query type argument of cp_query.lua."""
    return "held" if query.bare else "value" if query.want_value else "clock" if query.clock else "tag"


def queried(head: bytes, kind: bytes, value: bytes) -> Reply:
    """Parse cp_query.lua's reply for one register."""
    tag = head.decode()
    if " " not in tag:
        return Reply(_register(tag, kind, value))
    tag, promise, clock = tag.split(" ")
    return Reply(_register(tag, kind, value), promise, clock_ms=int(clock))


def _register(tag: str, kind: bytes, value: bytes) -> Register:
    return Register(tag, kind.decode(), value if is_value(kind) else None) if kind else Register(tag, VALUE, None)


def _prepared(tag: bytes, kind: bytes, value: bytes, top: bytes, floor: bytes, clock: int) -> Reply:
    return Reply(_register(tag.decode(), kind, value), top.decode(), floor.decode(), clock)


def _listed(done: Callable[[Reply | NotDone], None], outcome: Outcome) -> None:
    if isinstance(outcome, Answer) and outcome.value[0] == b"OK":
        _ok, more, clock, flat = outcome.value
        rows = {
            key.decode(): Reply(_register(tag.decode(), kind, value), promise.decode(), clock_ms=clock)
            for key, tag, kind, promise, value in zip(*[iter(flat)] * 5, strict=True)
        }
        done(Listed(EMPTY, rows=rows, more=bool(more)))
    elif isinstance(outcome, Answer) and outcome.value[0] == b"UNINDEXED":
        done(NotDone(UNINDEXED, True))
    else:
        done(_not_done(outcome))


def stored(register: Register, held: bytes, first: bytes, second: bytes) -> Reply | Floored:
    """Parse cp_store.lua's reply for one register: (tag, promise, floor) or ('FLOOR', floor, batch)."""
    if held == b"FLOOR":
        return Floored("floor: the key may have been deleted and collected", True, first.decode(), second.decode())
    tag = held.decode()
    return Reply(register if tag == register.tag else Register(tag, VALUE, None), first.decode(), second.decode())


def _not_done(outcome: Outcome) -> NotDone:
    """Convert a failed call's outcome to ``NotDone``. Any script reply other than OK is a guard refusal."""
    if isinstance(outcome, Answer):
        return NotDone("not voting (guard)", True)
    return NotDone(outcome.reason, outcome.certain)
