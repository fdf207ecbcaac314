"""CP registers on Redis: what the cp_*.lua scripts of requests are sent, and what their replies mean."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial

from ..kinds import is_tombstone, is_value
from ..listing import PAGE_BYTES, bounds
from ..nodes import scripts
from ..nodes.command import FULL, Answer, Command, Done, Outcome, register_command, script_command
from ..nodes.guard import RECOVERING, Guard
from ..nodes.pool import Nodes
from ..versions import VALUE
from .contract import Floored, Listed, NotDone, Prepare, Query, Range, Register, Reply, Request, Store
from .registers import EMPTY

UNINDEXED = "its key index is not built yet"


class RedisRegisters:
    """``contract.Storage`` on Redis, under the guards believed when it was made (one instance per operation).

    A full node is asked again, to use its reserve, for tombstones and for the stores of a read (``reading``).
    """

    def __init__(self, nodes: Nodes, voters: Mapping[str, Guard], reading: bool = False) -> None:
        self._nodes, self._voters, self._reading = nodes, voters, reading

    def send(
        self, node: str, key: str, request: Request, deadline: float, done: Callable[[Reply | NotDone], None]
    ) -> None:
        guard = self._voters.get(node)
        if guard is None:
            self._send_to_recovering(node, key, request, deadline, done)
            return
        args: tuple[str | bytes, ...]
        if isinstance(request, Query):
            args = (*guard.expectation(), query_word(request))
            command = register_command(scripts.CP_QUERY, key, args, 0, deadline, partial(_queried, done))
        elif isinstance(request, Prepare):
            args = (*guard.expectation(), request.tag)
            command = register_command(scripts.CP_PREPARE, key, args, 0, deadline, partial(_prepared, done))
        elif isinstance(request, Range):
            page = [
                *guard.expectation(),
                *bounds(key, request.after),
                request.limit,
                PAGE_BYTES if request.values else 0,
            ]
            command = script_command(scripts.CP_LIST, [scripts.GUARD], page, deadline, partial(_listed, done))
        else:
            register, value = request.register, request.register.value or b""
            args = (*guard.expectation(), register.tag, register.kind, value, request.vouched)
            then: Done = partial(_stored, done, register)
            if self._reading or is_tombstone(register.kind):
                again = register_command(scripts.CP_STORE_RESERVE, key, args, len(value), deadline, then)
                then = partial(self._again_if_full, node, again)
            command = register_command(scripts.CP_STORE, key, args, len(value), deadline, then)
        self._nodes.submit(node, command)

    def _again_if_full(self, node: str, again: Command, outcome: Outcome) -> None:
        if outcome == FULL:
            self._nodes.submit(node, again)
        else:
            again.done(outcome)

    def _send_to_recovering(
        self, node: str, key: str, request: Request, deadline: float, done: Callable[[Reply | NotDone], None]
    ) -> None:
        """A node that is being healed gets stores, so that it comes back fresh. Its answer never counts; as it may keep
        the value, it is not a certain refusal either."""
        reason = f"not voting ({self._nodes.guard_state(node)})"
        guard = self._nodes.guards.healing(node)
        if guard is None or not isinstance(request, Store):
            done(NotDone(reason, True))
            return
        register = request.register
        args = [*guard.expectation(RECOVERING), register.tag, register.kind, register.value or b"", ""]
        keys = scripts.cp_keys(key)
        self._nodes.send(node, scripts.CP_STORE, keys, args, deadline, lambda _result: None)
        done(NotDone(reason, False))


def query_word(query: Query) -> str:
    """What cp_query.lua is asked for."""
    return "held" if query.bare else "value" if query.want_value else "clock" if query.clock else "tag"


def _queried(done: Callable[[Reply | NotDone], None], outcome: Outcome) -> None:
    if isinstance(outcome, Answer) and outcome.value[0] == b"OK":
        done(queried(*outcome.value[1:]))
    else:
        done(_not_done(outcome))


def queried(head: bytes, kind: bytes, value: bytes) -> Reply:
    """What cp_query.lua answers for one register."""
    tag = head.decode()
    if " " not in tag:
        return Reply(_register(tag, kind, value))
    tag, promise, clock = tag.split(" ")
    return Reply(_register(tag, kind, value), promise, clock_ms=int(clock))


def _register(tag: str, kind: bytes, value: bytes) -> Register:
    return Register(tag, kind.decode(), value if is_value(kind) else None) if kind else Register(tag, VALUE, None)


def _prepared(done: Callable[[Reply | NotDone], None], outcome: Outcome) -> None:
    if isinstance(outcome, Answer) and outcome.value[0] == b"OK":
        _ok, tag, kind, value, top, floor, clock = outcome.value
        done(Reply(_register(tag.decode(), kind, value), top.decode(), floor.decode(), clock))
    else:
        done(_not_done(outcome))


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


def _stored(done: Callable[[Reply | NotDone], None], register: Register, outcome: Outcome) -> None:
    if isinstance(outcome, Answer) and outcome.value[0] == b"OK":
        done(stored(register, *outcome.value[1:]))
    else:
        done(_not_done(outcome))


def stored(register: Register, held: bytes, first: bytes, second: bytes) -> Reply | Floored:
    """What cp_store.lua answers for one register: its tag, promise and floor, or 'FLOOR', floor and batch."""
    if held == b"FLOOR":
        return Floored("floor: the key may have been deleted and collected", True, first.decode(), second.decode())
    return Reply(register, first.decode(), second.decode())


def _not_done(outcome: Outcome) -> NotDone:
    """The scripts answer nothing but OK and the refusal of their guard."""
    if isinstance(outcome, Answer):
        return NotDone("not voting (guard)", True)
    return NotDone(outcome.reason, outcome.certain)
