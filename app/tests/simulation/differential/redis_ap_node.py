"""ApNode's methods, implemented by calling the Lua scripts. Only encoding and parsing happen here."""

from __future__ import annotations

from dataclasses import replace

from holdfast.ap import collect, collector, divergence
from holdfast.ap.divergence_check import KEEP_CYCLES
from holdfast.ap.positions import parse_peers
from holdfast.nodes import scripts
from holdfast.nodes.guard import MEMBER, RECOVERING, Guard
from holdfast.nodes.pool import interpret
from holdfast.nodes.scripts import AP_STATE, DIGESTS, GUARD, OUTBOX, PARKED, PEERS, ap_key

from app.tests.simulation.ap_node import DRIFT_MS, OUTBOX_CAP, PULL_ENTRIES, Entry, Refused, content, deadline, kind
from app.tests.simulation.differential.server import Server, rows_of, text_rows

#: A count or size limit that is never reached, so that each scan has one page.
UNLIMITED = 1_000_000


def entry(key, version, stored_kind, value, replaces="", sequence=0) -> Entry:
    """Convert stored fields to the model's form, in which the value implies the kind."""
    value = None if stored_kind == "d" else value
    assert kind(value) == stored_kind, f"{value!r} is stored with the kind {stored_kind!r}"
    return Entry(sequence, key, version, value, frozenset(replaces.split()))


class RedisApNode:
    def __init__(self, server: Server, guard: Guard) -> None:
        self.server, self.guard = server, guard

    def _call(self, script, keys, args):
        status, *reply = self.server.call(script, [GUARD, *keys], args).value
        if status != b"OK":
            raise Refused(status.decode().lower())
        return reply

    def _expect(self, incarnation="", recovering=False):
        guard = replace(self.guard, incarnation=incarnation or self.guard.incarnation)
        return guard.expectation(MEMBER, RECOVERING) if recovering else guard.expectation()

    def write(self, key, value, floor, latest):
        script = scripts.AP_DELETE if value is None else scripts.AP_WRITE
        kind_or_ttl = deadline(value) - self.server.now_ms if deadline(value) else kind(value)
        args = [*self._expect(), kind_or_ttl, value, key, f"{floor[0]:012x}{floor[1]:04x}", DRIFT_MS, latest]
        version, sequence, incarnation, *_ = self._call(script, [ap_key(key), OUTBOX, AP_STATE], args)
        return version.decode(), int(sequence), incarnation.decode()

    def read(self, key):
        reply = self._call(scripts.AP_READ, [ap_key(key), AP_STATE, PEERS, PARKED], self._expect())
        version, _kind, _value, _now, sequence, peers, parked, *_session = reply
        return version.decode() or None, self.guard.incarnation, int(sequence), parse_peers(peers), parked

    def status(self):
        guard, now, *_, peers = self._call(scripts.AP_STATUS, [AP_STATE, PEERS, PARKED, OUTBOX], [])
        return Guard.from_fields(guard).incarnation, int(now), dict(text_rows(peers, 2))

    def pull(self, after, reader):
        reply = self._call(scripts.AP_PULL, [OUTBOX, AP_STATE, PEERS], [after, PULL_ENTRIES, UNLIMITED, reader])
        guard, head, position, count, first, last, batch = reply
        rows = zip(range(int(first), int(last) + 1) if count else (), self.server.unpack(batch, 6), strict=True)
        entries = [entry(*fields, replaces, sequence) for sequence, (*fields, _prev, replaces) in rows]
        return Guard.from_fields(guard).incarnation, int(head), position.decode(), entries

    def scan(self):
        """Return only the entries, because ap_scan.lua does not report a sequence number."""
        pages = [self._call(scripts.AP_SCAN, [PARKED], [0, part])[3] for part in ("parked", "values")]
        return [entry(*row) for page in pages for row in self.server.unpack(page, 5)]

    def lookup(self, keys):
        rows = text_rows(self._call(scripts.AP_SOME, map(ap_key, keys), [1])[1], 4)
        return [entry(key, *row) for key, row in zip(keys, rows, strict=True) if row[0]]

    def ranks(self, keys):
        return rows_of(self._call(scripts.AP_SOME, map(ap_key, keys), [0])[1], 2)

    def future(self):
        limit = f"{self.server.now_ms + DRIFT_MS:012x}"
        parked = text_rows(self._call(scripts.AP_PARKED, [PARKED], [0, UNLIMITED])[2], 5)
        stored = text_rows(self._call(scripts.AP_FUTURE, [], [0, UNLIMITED, limit])[2], 5)
        return [entry(*row) for row in parked + stored]

    def restamp(self, incarnation, rows, _reuse):
        """Return only the new versions. The rest of the model's result is in the outbox."""
        args = [*self._expect(incarnation), DRIFT_MS, len(rows)]
        args += [field for row in rows for field in (row.key, row.version, *content(row.value))]
        return [new for new, _old in text_rows(self._call(scripts.AP_RESTAMP, [OUTBOX, AP_STATE, PARKED], args)[0], 2)]

    def _digest_page(self, cutoff, gone, buckets):
        return self._call(scripts.AP_DIGEST, [], [0, UNLIMITED, f"{cutoff:012x}", buckets, f"{gone:012x}", 0, ""])[2]

    def digest(self, incarnation, cycle, cutoff, gone):
        builder = divergence.DigestBuilder()
        builder.add(self._digest_page(cutoff, gone, ""))
        args = [*self._expect(incarnation), cycle, builder.digest(incarnation).pack(), cycle - KEEP_CYCLES]
        self._call(scripts.AP_DIGEST_PUT, [DIGESTS], args)
        stored = dict(rows_of(self._call(scripts.AP_DIGEST_GET, [DIGESTS], [])[1], 2))
        return divergence.Digest.unpack(stored[b"%d" % cycle])

    def digest_rows(self, cutoff, gone):
        return rows_of(self._digest_page(cutoff, gone, "1" * divergence.BUCKETS), 4)

    def apply(self, incarnation, origin, expected, position, entries, mark):
        keys = [PEERS, AP_STATE, PARKED]
        args = [*self._expect(incarnation, recovering=True), origin, expected]
        rows = [(e.key, e.version, *content(e.value), " ".join(sorted(e.replaces))) for e in entries]
        if expected == "*":
            return self._call(scripts.AP_APPLY, keys, [*args, mark, DRIFT_MS, len(rows), self.server.pack(rows)])[0]
        if not rows:
            return self._call(scripts.AP_APPLY, keys, [*args, position, DRIFT_MS, 0])[0]
        batch = self.server.pack((*fields, "", replaces) for *fields, replaces in rows)
        return self._call(scripts.AP_REPLAY, keys, [*args, position, DRIFT_MS, batch])[0]

    def unpark(self):
        self._call(scripts.AP_UNPARK, [AP_STATE, PARKED], [*self._expect(recovering=True), DRIFT_MS, 0, UNLIMITED])

    def trim(self, point):
        self._call(scripts.AP_TRIM, [OUTBOX], [*self._expect(recovering=True), point, OUTBOX_CAP, UNLIMITED])

    def marks(self):
        return collect.Marks.parse(self._call(scripts.AP_MARKS, [AP_STATE], [])[1:])

    def old_tombstones(self, grace, horizon=""):
        args = [*self._expect(recovering=True), 0, UNLIMITED, grace, horizon]
        return [row[:2] for row in text_rows(self._call(scripts.AP_COLLECT_SCAN, [AP_STATE], args)[2], 3)]

    def _collection_step(self, step_type, incarnation, *fields):
        step = step_type(replace(self.guard, incarnation=incarnation), *fields)
        outcome = self.server.call(*collector._command(step, DRIFT_MS))
        reply = collector._parse_reply(step, interpret(outcome))
        if isinstance(reply, collect.Failed):
            raise Refused(outcome.value[0].decode().lower())
        return reply

    def inspect(self, incarnation, keys):
        return self._collection_step(collect.Inspect, incarnation, keys)

    def raise_mark(self, incarnation, mark, floor):
        return self._collection_step(collect.Mark, incarnation, mark, floor)

    def drop(self, incarnation, mark, rows):
        return self._collection_step(collect.Drop, incarnation, mark, rows, mark)

    def take_tombstones(self, incarnation, mark, rows):
        return self._collection_step(collect.Send, incarnation, mark, rows)

    def purge(self, incarnation, floor, record, origins):
        args = [*self._expect(incarnation, recovering=True), 0, UNLIMITED, floor, record, *origins]
        return self._call(scripts.REPAIR_AP_PURGE, [PARKED, PEERS], args)[1]

    def settle(self, incarnation, marks):
        args = [*self._expect(incarnation, recovering=True), marks.mark, marks.done, marks.floor]
        self._call(scripts.REPAIR_AP_MARKS, [AP_STATE], args)
        return collect.Done()
