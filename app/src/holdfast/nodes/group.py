"""Many operations' requests as one call of a script: the node checks their guard and enters Lua once for all of them.

Only requests of the same script under the same guard, that wait for the node at the same time. The call is one atomic
step. No operation relies on that; it is why a call has a bound: nobody else is served meanwhile. If its answer is lost,
it is lost for all members, as it would be for those that wait on the connection behind a lost one. Its deadline is
that of its earliest member, so nothing is sent for an operation that has ended.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from itertools import chain

from .command import Answer, Command, Outcome
from .scripts import Script

#: Registers of one call, and the size of one that may be in it. What cp_query.lua answers has a bound as well. So a
#: call holds a node up for less than a millisecond (measured: 0.07 ms for 32 small values, 0.7 ms for 32 of 15 KB).
MOST, LARGE = 32, 16_384
#: Of a script's command: the words before its keys, the keys and arguments that all members share (guard and CP state;
#: the guard as it is believed to be), and the fields that it answers for each register.
_HEAD, _KEYS, _ARGS, _FIELDS = 3, 2, 6, 3
_KEY = _HEAD + _KEYS
_OWN = _KEY + 1 + _ARGS


def grouped(commands: Iterable[Command], again: Callable[[Command], None]) -> list[Command]:
    """The same requests in fewer commands. Those that are alone, or may not be grouped, are as they were.

    ``again`` is given a member that the node left for later.
    """
    calls: list[tuple[Script | None, list[Command]]] = []
    filling: dict[tuple[object, ...], list[Command]] = {}
    for command in commands:
        script = command.script
        if script is None or not script.each or command.size > LARGE or command.alone:
            calls.append((None, [command]))
            continue
        alike = _alike(command)
        members = filling.get(alike)
        if members is None or len(members) == MOST:
            members = filling[alike] = []
            calls.append((script, members))
        members.append(command)
    return [
        members[0] if script is None or len(members) == 1 else _call(script, members, again)
        for script, members in calls
    ]


def _alike(command: Command) -> tuple[object, ...]:
    """Equal for two that may be in one call: the script, and the guard as each of them believes it to be."""
    return (command.args[1], *command.args[_KEY + 1 : _OWN])


def _call(script: Script, members: list[Command], again: Callable[[Command], None]) -> Command:
    first = members[0].args
    keys = [member.args[_KEY] for member in members]
    own = chain.from_iterable([member.args[_OWN:] for member in members])
    args = ("EVALSHA", script.sha, _KEYS + len(keys), *first[_HEAD:_KEY], *keys, *first[_KEY + 1 : _OWN], *own)
    deadline = min([member.deadline for member in members])
    return Command(args, script, deadline, _told(members, again), 0, members=tuple(members), watcher=members[0].watcher)


def _told(members: list[Command], again: Callable[[Command], None]) -> Callable[[Outcome], None]:
    """Each member hears what it would have heard alone."""

    def done(outcome: Outcome) -> None:
        if not isinstance(outcome, Answer) or outcome.value[0] != b"OK":
            for member in members:
                member.done(outcome)
            return
        ok, *fields = outcome.value
        for at, member in zip(range(0, len(fields), _FIELDS), members, strict=True):
            if fields[at] == b"LATER":
                member.alone = True
                again(member)
            else:
                member.done(Answer([ok, *fields[at : at + _FIELDS]]))

    return done
