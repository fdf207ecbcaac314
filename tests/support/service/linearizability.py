"""A linearizability checker for one register with unique values.

It uses Wing and Gong's search, and skips states that it has already tried. If operations carry versions, each value
must have only one version, and versions must increase in the linearized order. None means an absent key, so writing
None is a delete.
"""

from __future__ import annotations

from collections import defaultdict, deque
from dataclasses import dataclass

INFINITY = float("inf")
#: Values of ``Op.expects``, in addition to a specific value or None (absent).
ANYTHING, ANY_VALUE = "<anything>", "<any value>"


@dataclass(frozen=True, slots=True)
class Op:
    """One operation in a history. ``kind`` is "read", "write", or "rejected" for a write whose condition failed.

    ``end`` is INFINITY for writes of unknown outcome; such a write may take effect at any later time or never.
    """

    start: float
    end: float
    kind: str
    value: str | None
    expects: str | None = ANYTHING
    version: str | None = None

    def fits(self, held: str | None) -> bool:
        if self.kind == "read":
            return held == self.value
        holds = self.expects in (ANYTHING, held) or (self.expects == ANY_VALUE and held is not None)
        return holds == (self.kind == "write")


def expiry(value: str, earliest: float) -> Op:
    """Model the expiry of ``value`` as a conditional delete that takes effect any time from ``earliest``, or never."""
    return Op(earliest, INFINITY, "write", None, value)


def linearizable(history: list[Op]) -> bool:
    versions: dict[str | None, str] = {}
    for op in history:
        if op.value is not None and op.version and versions.setdefault(op.value, op.version) != op.version:
            return False
    read = {op.value for op in history if op.kind == "read"} - {None}
    certain = [op for op in history if op.end != INFINITY or op.value in read]
    optional = sorted((op for op in history if op.end == INFINITY and op.value not in read), key=lambda op: op.start)
    numbered = {
        i: v for i, op in enumerate(certain) if op.kind == "write" and (v := op.version or versions.get(op.value))
    }
    if len(set(numbered.values())) < len(numbered):
        return False
    named = {None, *(op.expects for op in history)}

    # Try the states that use the fewest optional writes first. A state can then be skipped if it was already reached
    # with a subset of its optional writes.
    queue = deque([(frozenset(range(len(certain))), None, frozenset[int]())])
    tried = defaultdict(list)
    while queue:
        left, held, used = queue.popleft()
        if not left:
            return True
        if any(before <= used for before in tried[left, held]):
            continue
        tried[left, held].append(used)
        first_end = min(certain[i].end for i in left)
        ready = [i for i in left if certain[i].start <= first_end and certain[i].fits(held)]
        if observers := {i for i in ready if certain[i].kind != "write"}:  # no side effects, so safe to order now
            queue.appendleft((left - observers, held, used))
            continue
        oldest = min((numbered[i] for i in left if i in numbered), default=None)
        queue.extendleft((left - {i}, certain[i].value, used) for i in ready if numbered.get(i, oldest) == oldest)
        alike = {}
        for i, op in enumerate(optional):
            if i not in used and op.start <= first_end and op.fits(held):
                alike.setdefault((op.value if op.value in named else ANY_VALUE, op.expects), i)
        queue.extend((left, optional[i].value, used | {i}) for i in alike.values())
    return False
