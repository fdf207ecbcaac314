"""CP registers on Redis: what cp_query.lua and cp_store.lua are sent, and what their replies mean."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from ..nodes import scripts
from ..nodes.command import Answer
from ..nodes.guard import RECOVERING, Guard
from ..nodes.pool import Nodes, Refused, Result
from ..versions import VALUE
from .contract import Floored, NotDone, Query, Register, Reply, Request


class RedisRegisters:
    """``contract.Storage`` on Redis, under the guards believed when it was made (one instance per operation)."""

    def __init__(self, nodes: Nodes, voters: Mapping[str, Guard]) -> None:
        self._nodes, self._voters = nodes, voters

    def send(
        self, node: str, key: str, request: Request, deadline: float, done: Callable[[Reply | NotDone], None]
    ) -> None:
        guard = self._voters.get(node)
        if guard is None:
            self._send_to_recovering(node, key, request, deadline, done)
            return
        keys = scripts.cp_keys(key)
        if isinstance(request, Query):
            args = [*guard.expectation(), query_word(request)]
            self._nodes.send(node, scripts.CP_QUERY, keys, args, deadline, lambda r: done(_queried(r)))
        else:
            register = request.register
            args = [*guard.expectation(), register.tag, register.kind, register.value or "", request.vouched]
            self._nodes.send(node, scripts.CP_STORE, keys, args, deadline, lambda r: done(_stored(r, register)))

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
        args = [*guard.expectation(RECOVERING), register.tag, register.kind, register.value or "", ""]
        keys = scripts.cp_keys(key)
        self._nodes.send(node, scripts.CP_STORE, keys, args, deadline, lambda _result: None)
        done(NotDone(reason, False))


def query_word(query: Query) -> str:
    """What cp_query.lua is asked for."""
    return "held" if query.bare else "value" if query.want_value else "tag"


def _queried(result: Result) -> Reply | NotDone:
    if not isinstance(result, Answer):
        return _not_done(result)
    tag, kind, value = (field.decode() for field in result.value)
    return Reply(Register(tag, kind or VALUE, value if kind == VALUE else None))


def _stored(result: Result, register: Register) -> Reply | NotDone:
    if isinstance(result, Answer):
        return floored(result.value) or Reply(register)
    return _not_done(result)


def floored(reply: list[bytes]) -> Floored | None:
    """cp_store.lua's refusal {'FLOOR', floor, batch}, if ``reply`` is one."""
    if reply[0] != b"FLOOR":
        return None
    return Floored("floor: the key may have been deleted and collected", True, reply[1].decode(), reply[2].decode())


def _not_done(result: Result) -> NotDone:
    if isinstance(result, Refused):
        return NotDone("not voting (guard)", True)
    return NotDone(result.reason, result.certain)  # type: ignore[union-attr]
