"""CP registers on Redis: what cp_query.lua and cp_store.lua are sent, and what their replies mean."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial

from ..kinds import is_tombstone, is_value
from ..nodes import scripts
from ..nodes.command import FULL, Answer, Command, Done, Outcome, register_command
from ..nodes.guard import RECOVERING, Guard
from ..nodes.pool import Nodes
from ..versions import VALUE
from .contract import Floored, NotDone, Query, Register, Reply, Request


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
        if isinstance(request, Query):
            args = (*guard.expectation(), query_word(request))
            command = register_command(scripts.CP_QUERY, key, args, 0, deadline, partial(_queried, done))
        else:
            register, value = request.register, request.register.value or b""
            args = (*guard.expectation(), register.tag, register.kind, value, request.vouched)
            stored: Done = partial(_stored, done, register)
            if self._reading or is_tombstone(register.kind):
                again = register_command(scripts.CP_STORE_RESERVE, key, args, len(value), deadline, stored)
                stored = partial(self._again_if_full, node, again)
            command = register_command(scripts.CP_STORE, key, args, len(value), deadline, stored)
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
        if guard is None or isinstance(request, Query):
            done(NotDone(reason, True))
            return
        register = request.register
        args = [*guard.expectation(RECOVERING), register.tag, register.kind, register.value or b"", ""]
        keys = scripts.cp_keys(key)
        self._nodes.send(node, scripts.CP_STORE, keys, args, deadline, lambda _result: None)
        done(NotDone(reason, False))


def query_word(query: Query) -> str:
    """What cp_query.lua is asked for."""
    return "held" if query.bare else "value" if query.want_value else "tag"


def _queried(done: Callable[[Reply | NotDone], None], outcome: Outcome) -> None:
    if isinstance(outcome, Answer) and outcome.value[0] == b"OK":
        _ok, tag, held, value = outcome.value
        kind = held.decode()
        done(Reply(Register(tag.decode(), kind or VALUE, value if is_value(kind) else None)))
    else:
        done(_not_done(outcome))


def _stored(done: Callable[[Reply | NotDone], None], register: Register, outcome: Outcome) -> None:
    if isinstance(outcome, Answer) and outcome.value[0] == b"OK":
        done(floored(outcome.value[1:]) or Reply(register))
    else:
        done(_not_done(outcome))


def floored(reply: list[bytes]) -> Floored | None:
    """cp_store.lua's refusal {'FLOOR', floor, batch}, if ``reply`` is one."""
    if reply[0] != b"FLOOR":
        return None
    return Floored("floor: the key may have been deleted and collected", True, reply[1].decode(), reply[2].decode())


def _not_done(outcome: Outcome) -> NotDone:
    """The scripts answer nothing but OK and the refusal of their guard."""
    if isinstance(outcome, Answer):
        return NotDone("not voting (guard)", True)
    return NotDone(outcome.reason, outcome.certain)
