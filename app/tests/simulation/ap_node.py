"""A simulated AP node. Its methods model the ap_*.lua scripts: each runs atomically and is fsynced before the reply."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from typing import Any

from holdfast.ap import divergence
from holdfast.ap.collect import Done, Marks, NodeState, highest
from holdfast.ap.divergence import Digest
from holdfast.ap.positions import Position
from holdfast.kinds import Kind, is_gone
from holdfast.versions import VALUE, Version

from app.tests.simulation.events import Events

EPOCH = 1
DRIFT_MS = 500
OUTBOX_CAP = 4
PULL_ENTRIES = 5
#: As in the scripts: the largest HLC counter, and the number of replaced versions that a key remembers.
MAX_COUNTER, MAX_REPLACED = 0xFFFF, 32


@dataclass(frozen=True)
class Entry:
    sequence: int
    key: str
    version: str
    value: str | None
    #: This key's future-dated versions that `holdfast parked restamp` has replaced so far.
    replaces: frozenset[str] = frozenset()


@dataclass
class State:
    """Everything on the node's disk. ``state`` and ``incarnation`` are fields of the node's guard."""

    state: str
    incarnation: str
    values: dict[str, tuple[str, str | None]] = field(default_factory=dict)
    hlc: tuple[int, int] = (0, 0)
    sequence: int = 0
    outbox: list[Entry] = field(default_factory=list)
    peers: dict[str, str] = field(default_factory=dict)
    parked: dict[tuple[str, str], tuple[str | None, frozenset[str]]] = field(default_factory=dict)
    replaced: dict[str, frozenset[str]] = field(default_factory=dict)
    digests: dict[int, Digest] = field(default_factory=dict)
    marks: Marks = field(default_factory=Marks)


def copied(state: State) -> State:
    return replace(
        state,
        values=dict(state.values),
        outbox=list(state.outbox),
        peers=dict(state.peers),
        parked=dict(state.parked),
        replaced=dict(state.replaced),
        digests=dict(state.digests),
    )


def deadline(value: str | None) -> int | None:
    """Return the value's expiry time in ms, or None. An expiring value has the form "<deadline>@<text>"."""
    return int(value.partition("@")[0]) if value and "@" in value else None


def kind(value: str | None) -> str:
    return "d" if value is None else str(Kind(VALUE, deadline(value)))


def content(value: str | None) -> tuple[bytes, bytes]:
    """Return (kind, value) as the bytes that a real node would store."""
    return kind(value).encode(), (value or "").encode()


def newer(one: str, other: str) -> bool:
    return one > other  # node names have equal length, so text order is version order


class Refused(Exception):
    """A call failed, usually because the node's guard, replication cursor or collection mark had changed."""


class ApNode:
    """A node's AP data and clock. ``offset`` is the clock's error in ms, and may change at any time.

    A call that raises Refused changes nothing.
    """

    def __init__(self, name: str, events: Events) -> None:
        self.name, self._events = name, events
        self.memory = State("member", f"first-{name}")
        self.disk = copied(self.memory)
        self.up, self.boot, self.offset, self.epoch = True, 0, 0, EPOCH
        self._waiting: list[Callable[[], None]] = []
        self._syncing = False
        #: For each key, the highest version that this node has garbage-collected.
        self.dropped: dict[str, str] = {}
        #: The (key, version) of each tombstone that a collector sent to this node.
        self.sent: set[tuple[str, str]] = set()
        #: ``inspected_ms`` is the highest clock reading that this node has reported to a collector. ``problem`` is set
        #: to an error message if a value is collected before it expires.
        self.inspected_ms, self.problem = 0, ""

    def clock(self) -> int:
        self._events.hit("clock jumps", self.name)
        return 1_000_000 + int(self._events.now * 10) + self.offset

    def handle(self, call: Callable[[ApNode], Any], answer: Callable[[Any], None]) -> None:
        """Run ``call``, and pass its result or Refused error to ``answer`` after the fsync. A crash drops the reply."""
        if not self.up:
            return
        try:
            result: Any = call(self)
        except Refused as refused:
            result = refused
        self._waiting.append(lambda: answer(result))
        if not self._syncing:
            self._syncing = True
            self._events.at(self._events.random.uniform(0.05, 0.5), self._synced, self.boot)

    def _synced(self, boot: int) -> None:
        if boot == self.boot and self.up:
            self._syncing = False
            self.disk = copied(self.memory)
            waiting, self._waiting = self._waiting, []
            for answer in waiting:
                answer()

    def crash(self) -> None:
        self.up, self._syncing = False, False
        self._waiting.clear()
        if self.memory.sequence != self.disk.sequence:
            self._events.fault("last writes lost", self.name)
        self.memory = copied(self.disk)

    def start(self) -> None:
        self.boot += 1
        self.up = True

    def replace(self, state: State) -> None:
        self.memory, self.disk = state, copied(state)
        self._waiting.clear()

    def write(
        self, key: str, value: str | None, floor: tuple[int, int], latest: int | None = None
    ) -> tuple[str, int, str]:
        """Write the key, or delete it if ``value`` is None. Return (version, sequence number, incarnation).

        Raise Refused if this node's clock has passed ``latest``.
        """
        m = self.memory
        if m.state != "member":
            raise Refused("guard")
        now = self.clock()
        if latest is not None and now > latest:
            raise Refused("late")
        milliseconds, counter = max(m.hlc, (now, 0), min(floor, (now + DRIFT_MS, 0)), self._held(key))
        version = self._mint(key, milliseconds, counter)
        m.sequence += 1
        m.outbox.append(Entry(m.sequence, key, version, value))
        m.values[key] = (version, value)
        return version, m.sequence, m.incarnation

    def _mint(self, key: str, milliseconds: int, counter: int, replacing: str = "") -> str:
        """Return the next version after the given hybrid logical clock time, skipping replaced and parked ones."""
        while True:
            milliseconds, counter = (milliseconds, counter + 1) if counter < MAX_COUNTER else (milliseconds + 1, 0)
            version = str(Version(self.epoch, milliseconds, counter, self.name))
            issued = version in self.memory.replaced.get(key, ()) or (version, key) in self.memory.parked
            if version != replacing and not issued:
                self.memory.hlc = (milliseconds, counter)
                return version

    def _held(self, key: str) -> tuple[int, int]:
        """The HLC that a new version of the key must exceed. Raise Refused if the key is from a later region epoch."""
        if key not in self.memory.values:
            return (0, 0)
        held = Version.parse(self.memory.values[key][0])
        if held.region_epoch > self.epoch:
            raise Refused("guard")
        return (held.milliseconds, held.counter) if held.region_epoch == self.epoch else (0, 0)

    def read(self, key: str) -> tuple[str | None, str, int, dict[str, Position], int]:
        """Return (the key's version, incarnation, own sequence number, replication positions, parked entry count)."""
        m = self.memory
        if m.state != "member":
            raise Refused("guard")
        return m.values.get(key, (None,))[0], m.incarnation, m.sequence, self.positions(), len(m.parked)

    def positions(self) -> dict[str, Position]:
        parsed = {origin: Position.parse(text) for origin, text in self.memory.peers.items()}
        return {origin: position for origin, position in parsed.items() if position is not None}

    def status(self) -> tuple[str, int, dict[str, str]]:
        return self.memory.incarnation, self.clock(), dict(self.memory.peers)

    def pull(self, after: int, reader: str) -> tuple[str, int, str, list[Entry]]:
        m = self.memory
        if m.state != "member" and reader != "repair":
            raise Refused("what a recovering node lacks is not known yet")
        entries = [e for e in m.outbox if e.sequence > after][:PULL_ENTRIES]
        return m.incarnation, m.sequence, m.peers.get(reader, ""), entries

    def scan(self) -> tuple[str, int, int, list[Entry]]:
        """Return (incarnation, sequence number, boot count, all stored and parked entries), without paging."""
        m = self.memory
        entries = [Entry(0, k, v, x, r) for (v, k), (x, r) in m.parked.items()]
        return m.incarnation, m.sequence, self.boot, entries + self.lookup(m.values)

    def lookup(self, keys: Iterable[str]) -> list[Entry]:
        m = self.memory
        return [Entry(0, k, *m.values[k], m.replaced.get(k, frozenset())) for k in keys if k in m.values]

    def future(self) -> list[Entry]:
        """What `holdfast parked` would list: all parked entries, and the stored ones that are future-dated."""
        limit, entries, parked = self.clock() + DRIFT_MS, self.scan()[3], len(self.memory.parked)
        return entries[:parked] + [e for e in entries[parked:] if Version.parse(e.version).milliseconds > limit]

    def restamp(self, incarnation: str, rows: list[Entry], reuse: bool) -> list[tuple[str, str, str, int]]:
        """Give the future-dated ``rows`` new versions. Return (key, old version, new version, sequence) for each.

        ``reuse`` is a negative control that keeps the old versions.
        """
        m = self.memory
        if m.incarnation != incarnation or m.state != "member":
            raise Refused("guard")
        limit, done = self.clock() + DRIFT_MS, []
        m.hlc = (limit, m.hlc[1] if m.hlc[0] == limit else 0)
        for row in rows:
            value = m.values[row.key][1] if row.key in m.values else row.value
            version = row.version if reuse else self._mint(row.key, *m.hlc, row.version)
            m.sequence += 1
            gone = {row.version}
            if row.key in m.values and newer(m.values[row.key][0], version):
                gone.add(m.values[row.key][0])
            m.outbox.append(Entry(m.sequence, row.key, version, value, frozenset(gone)))
            m.values[row.key] = (version, value)
            if not reuse:
                self._note_replaced(row.key, frozenset(gone))
            done += [(row.key, old, version, m.sequence) for old in sorted(gone)]
        return done

    def _note_replaced(self, key: str, versions: frozenset[str]) -> None:
        m = self.memory
        m.replaced[key] = frozenset(sorted(versions.union(m.replaced.get(key, ())))[-MAX_REPLACED:])
        for version in versions:
            m.parked.pop((version, key), None)

    def digest(self, incarnation: str, cycle: int, cutoff: int, gone: int) -> Digest:
        """Compute and store a cycle's digest, omitting tombstones dated up to ``gone``."""
        m, total = self.memory, divergence.DigestBuilder()
        if m.incarnation != incarnation or m.state != "member":
            raise Refused("guard")
        for row in self.digest_rows(cutoff, gone):
            total.add(row[3])
        m.digests = {c: d for c, d in m.digests.items() if c >= cycle - 8} | {cycle: total.digest(m.incarnation)}
        return m.digests[cycle]

    def digest_rows(self, cutoff: int, gone: int) -> list[tuple[bytes, bytes, bytes, bytes]]:
        rows = []
        for key, (version, value) in self.memory.values.items():
            at = Version.parse(version).milliseconds
            if at <= cutoff and (value is not None or at > gone):
                raw, what = (key.encode(), version.encode()), content(value)
                rows.append((*raw, divergence.rank(*what), b"%016x" % divergence.entry_hash(*raw, *what)))
        return rows

    def ranks(self, keys: Iterable[str]) -> list[tuple[bytes, bytes]]:
        held = [self.memory.values.get(k) for k in keys]
        return [(h[0].encode(), divergence.rank(*content(h[1]))) if h else (b"", b"") for h in held]

    def apply(
        self, incarnation: str, origin: str, expected: str, position: str, entries: list[Entry], mark: int | None = None
    ) -> int:
        """Merge entries from ``origin``, and return how many changed a key's version.

        Raise Refused unless ``expected`` equals the stored replication cursor. A full merge passes '*' to skip that
        check, and is refused instead if this node's garbage collection mark no longer equals ``mark``.
        """
        m = self.memory
        if m.incarnation != incarnation:
            raise Refused("guard")
        if expected != "*" and m.peers.get(origin, "") != expected:
            raise Refused("cursor")
        if expected == "*" and mark is not None and m.marks.mark != mark:
            self._events.count("page refused by its mark")
            raise Refused("mark")
        changed = 0
        for entry in entries:
            changed += self._merge(entry.key, entry.version, entry.value, entry.replaces)
        if expected != "*":
            m.peers[origin] = position
        return changed

    def _merge(self, key: str, version: str, value: str | None, replaces: frozenset[str]) -> int:
        m, parsed = self.memory, Version.parse(version)
        if parsed.milliseconds > self.clock() + DRIFT_MS:
            for other in replaces:
                m.parked.pop((other, key), None)
            if version in m.replaced.get(key, ()):
                return 0
            if (version, key) not in m.parked:
                self._events.fault("entry parked", self.name)
            m.parked[version, key] = (value, replaces)
            return 0
        m.hlc = max(m.hlc, (parsed.milliseconds, parsed.counter))
        if replaces:
            self._note_replaced(key, replaces)
        gone, held = m.replaced.get(key, frozenset()), m.values.get(key)
        if held is not None and held[0] == version:
            if divergence.rank(*content(value)) > divergence.rank(*content(held[1])):
                m.values[key] = (version, value)
            return 0
        if version in gone or (held is not None and held[0] not in gone and not newer(version, held[0])):
            return 0
        m.values[key] = (version, value)
        return 1

    def old_tombstones(self, grace: int) -> tuple[tuple[str, str], ...]:
        """The tombstones and expired values that are older than ``grace``."""
        now = self.clock()
        gone = [(k, v) for k, (v, x) in self.memory.values.items() if is_gone(kind(x), now)]
        return tuple((k, v) for k, v in gone if Version.parse(v).milliseconds <= now - grace)

    def inspect(self, incarnation: str, keys: tuple[str, ...], hide_deadlines: bool = False) -> NodeState:
        m = self._expect(incarnation)
        self.inspected_ms = max(self.inspected_ms, self.clock())
        held = tuple(
            (v, "" if not v else "d" if hide_deadlines and deadline(x) else kind(x))
            for v, x in (m.values.get(k, ("", "")) for k in keys)
        )
        parked = frozenset(key for _, key in m.parked if keys)
        return NodeState(self.clock(), m.sequence, m.marks.mark, m.marks.done, self.positions(), held, parked)

    def raise_mark(self, incarnation: str, mark: int, floor: str) -> Done:
        m = self._expect(incarnation)
        if m.marks.mark >= mark:
            raise Refused("late")
        m.marks = Marks(mark, m.marks.done, max(m.marks.floor, floor))
        if floor:
            self._raise_hlc(floor)
        return Done()

    def drop(self, incarnation: str, mark: int, rows: tuple[tuple[str, str], ...]) -> Done:
        m = self._expect(incarnation)
        if m.marks.mark < mark:
            raise Refused("late")
        m.marks = replace(m.marks, done=max(m.marks.done, mark))
        gone = [(k, v) for k, v in rows if k in m.values and m.values[k][0] == v and kind(m.values[k][1]) != VALUE]
        for key, version in gone:
            if expires := deadline(m.values.pop(key)[1]):
                self._events.count("expired value collected")
                if expires > self.inspected_ms:
                    self.problem = f"collected before its deadline by the clock of {self.name}: {key} {version}"
            self.dropped[key] = max(self.dropped.get(key, ""), version)
        return Done(len(gone))

    def take_tombstones(self, incarnation: str, mark: int, rows: tuple[tuple[str, str], ...]) -> Done:
        self._expect(incarnation)
        self.apply(incarnation, "", "*", "", [Entry(0, k, v, None) for k, v in rows], mark)
        self._events.count("tombstone sent again")
        self.sent |= set(rows)
        return Done()

    def purge(self, incarnation: str, floor: str, record: str, origins: list[str]) -> int:
        """Remove every entry whose version is at most ``floor``, and return how many were removed."""
        m = self.memory
        if m.incarnation != incarnation:
            raise Refused("guard")
        m.peers.update(dict.fromkeys(origins, record))
        old = [k for k, (v, _) in m.values.items() if not newer(v, floor)]
        for key in old:
            del m.values[key]
        parked = len(m.parked)
        m.parked = {(v, k): x for (v, k), x in m.parked.items() if newer(v, floor)}
        return len(old) + parked - len(m.parked)

    def settle(self, incarnation: str, marks: Marks) -> Done:
        if self.memory.incarnation != incarnation:
            raise Refused("guard")
        self.memory.marks = highest([self.memory.marks, marks])
        if marks.floor:
            self._raise_hlc(marks.floor)
        return Done()

    def _expect(self, incarnation: str) -> State:
        if self.memory.incarnation != incarnation or self.memory.state != "member":
            raise Refused("guard")
        return self.memory

    def _raise_hlc(self, version: str) -> None:
        parsed = Version.parse(version)
        self.memory.hlc = max(self.memory.hlc, (parsed.milliseconds, parsed.counter))

    def unpark(self) -> None:
        for (version, key), (value, replaces) in list(self.memory.parked.items()):
            if Version.parse(version).milliseconds <= self.clock() + DRIFT_MS:
                self.memory.parked.pop((version, key), None)
                self._merge(key, version, value, replaces)

    def trim(self, point: int) -> None:
        outbox = [e for e in self.memory.outbox if e.sequence > point]
        if len(outbox) > OUTBOX_CAP:
            self._events.fault("outbox trimmed past a peer", self.name)
        self.memory.outbox = outbox[-OUTBOX_CAP:]
