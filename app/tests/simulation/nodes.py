"""A simulated node that models the Lua scripts and ``appendfsync always``, one command at a time.

Each script checks the guard and the tag atomically. A reply is sent once all earlier writes are on disk. A crash may
lose the most recent unsynced writes. integration/test_lua_model.py compares this model with the scripts.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, replace
from random import Random

from holdfast.cp.collect import Busy, Drop, Dropped, Held, Hold, Lock, Locked
from holdfast.cp.contract import (
    Floored,
    GuardedRequest,
    GuardMismatch,
    Listed,
    NotDone,
    Prepare,
    Query,
    Range,
    Register,
    Reply,
    Store,
)
from holdfast.cp.damage import tag_limit
from holdfast.cp.registers import EMPTY
from holdfast.kinds import is_value, parse
from holdfast.nodes.guard import MEMBER, RECOVERING, Guard
from holdfast.repair.plan import (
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
    Rows,
    Step,
    StepReply,
    SwapGuard,
)
from holdfast.versions import VALUE, Tag

from app.tests.simulation.events import Events

PAGE_KEYS = 2
#: Node clocks start at this value, so that a clock that is behind still reads above zero.
CLOCK_AT_START = 1000
#: The promise that cp_store.lua adds to an expiring value, to reserve memory. It is below every tag.
PLACEHOLDER = str(Tag(0, 0, "0" * 28))
Answer = Callable[[StepReply], None]


@dataclass(frozen=True)
class Group:
    """Several requests in one atomic step, with a single guard check."""

    guard: Guard
    asks: tuple[GuardedRequest, ...]


class SimNode:
    def __init__(self, name: str, guard: Guard | None, events: Events, controls: frozenset[str]) -> None:
        self.name, self.guard, self.up = name, guard, True
        self.registers: dict[str, object] = {}
        self.promises: dict[str, str] = {}
        self.clock_error = 0
        #: The garbage collection state, as in the holdfast:cp key: (floor tag, last batch ID, whether that batch still
        #: holds the lock).
        self.collection = ("", "", False)
        self.paused_until = 0.0
        self.disk_stalls_until = 0.0
        self._events, self._controls = events, controls
        self._undo: list[Callable[[], None]] = []
        self._undo_admission: Callable[[], None] | None = None
        self._waiting: list[tuple[Answer, StepReply]] = []
        self._held: list[tuple[Step, str, Answer]] = []
        self._syncing = False
        self._boot = 0
        self._connected: set[tuple[str, int]] = set()

    @property
    def run_id(self) -> str:
        return f"{self.name}/{self._boot}"

    @property
    def admission_unsynced(self) -> bool:
        """Whether the node has just become a member, and a crash could still undo that."""
        return self._undo_admission in self._undo

    def clock(self) -> int:
        return CLOCK_AT_START + int(self._events.now) + self.clock_error

    def receive(self, request: Step, process: str, answer: Answer) -> None:
        events = self._events
        if not self.up:
            if events.random.random() < 0.5:
                answer(NotDone("connect", True))
            return
        if events.now < self.paused_until:
            events.hit("pause", self.name)
            self._held.append((request, process, answer))
            if len(self._held) == 1:
                events.at(self.paused_until - events.now, self._resume, self._boot)
            return
        reply = self.execute(request, process)
        if "answers before the disk" in self._controls or not self._undo:
            answer(reply)
            return
        self._waiting.append((answer, reply))
        if not self._syncing:
            self._syncing = True
            stall = max(0.0, self.disk_stalls_until - events.now)
            if stall:
                events.hit("disk stalls", self.name)
            events.at(stall + events.random.uniform(0.05, 0.4), self._synced, self._boot)

    def _resume(self, boot: int) -> None:
        if boot == self._boot and self.up:
            held, self._held = self._held, []
            for request, process, answer in held:
                self.receive(request, process, answer)

    def _synced(self, boot: int) -> None:
        if boot == self._boot and self.up:
            self._syncing = False
            waiting, self._waiting = self._waiting, []
            self._undo.clear()
            for answer, reply in waiting:
                answer(reply)

    def crash(self) -> None:
        """Stop the node, and lose a random number of its most recent unsynced writes."""
        self.up = False
        kept = self._events.random.randint(0, len(self._undo))
        if kept < len(self._undo):
            self._events.fault("last writes lost", self.name)
        for undo in reversed(self._undo[kept:]):
            undo()
        self._undo.clear()
        self._waiting.clear()
        self._held.clear()
        self._syncing = False

    def start(self) -> None:
        self._boot += 1
        self.paused_until = 0.0
        self.up = True

    def erase(self, guard: Guard | None) -> None:
        self.registers.clear()
        self.promises.clear()
        self.collection = ("", "", False)
        self._undo.clear()
        self.guard = guard

    def kept(self) -> tuple:
        """A copy of the data, as a backup or an old disk would have it."""
        return dict(self.registers), self.collection, dict(self.promises)

    def restore(self, kept: tuple, guard: Guard) -> None:
        self.erase(guard)
        self.registers, self.collection, self.promises = dict(kept[0]), kept[1], dict(kept[2])

    def _empty(self) -> bool:
        return not (self.registers or self.promises or any(self.collection))

    def _damaged(self, tag: str) -> bool:
        return tag > tag_limit(self.guard.region_epoch)

    def _sound_floor(self, floor: str) -> str:
        return str(Tag(self.guard.region_epoch, self.clock(), "0" * 28)) if self._damaged(floor) else floor

    def execute(self, request: Step, process: str) -> StepReply:
        if isinstance(request, Inspect):
            return NodeState(self.guard, self._empty(), self.run_id, self.collection[0], batch=self.collection[1])
        if isinstance(request, SwapGuard):
            return self._move(request)
        if not self._guard_matches(request.guard, process):
            return GuardMismatch(self.guard)
        if isinstance(request, Page):
            return self._page(request)
        if isinstance(request, Compare):
            return Older({k: tag for k, tag in request.page if self.registers.get(k, EMPTY).tag < tag})
        if isinstance(request, Fetch):
            keys = request.keys[: self._events.random.randint(1, PAGE_KEYS)]  # large values can shorten a page
            return Fetched(len(keys), [(k, self.registers[k]) for k in keys if k in self.registers])
        if isinstance(request, Merge):
            guard = request.guard
            reply = [
                self._register(GuardedRequest(guard, k, Store(new, guard.incarnation))) for k, new in request.registers
            ]
            return NotDone("floor", True) if any(isinstance(t, Floored) for t in reply) else Done()
        if isinstance(request, Promise):
            self._events.count("promises copied")
            if f"{'repair' if self.guard.state == RECOVERING else 'level'} without promises" not in self._controls:
                for key, promise in request.promises:
                    self._promise(key, max(promise, self.promises.get(key, "")))
            return Done()
        if isinstance(request, GuardedRequest):
            return self._register(request)
        if isinstance(request, Group):
            return tuple(self._register(ask) for ask in request.asks)
        return self._collect(request)

    def _collect(self, request: Lock | Hold | Drop | Floor | DropKeys) -> StepReply:
        floor, batch, locked = self.collection
        if isinstance(request, Floor):
            self._set_collection((max(self._sound_floor(floor), self._sound_floor(request.floor)), batch, locked))
            return Done()
        if isinstance(request, Lock):
            if locked and batch not in (request.batch, request.over):
                return Busy(batch)
            self._set_collection((max(floor, request.floor), request.batch, True))
            return Locked()
        if isinstance(request, Hold):
            if request.batch and (not locked or batch != request.batch):
                return Busy(batch)
            held = [self.registers.get(key, EMPTY) for key in request.keys]
            return Held(tuple((r.tag, r.kind if r.tag else "") for r in held))
        count = 0
        for key, tag in request.rows:
            held, promise = self.registers.get(key, EMPTY), self.promises.get(key)
            if promise and held.tag in ("", tag) and (promise <= tag or "open promise collected" in self._controls):
                self._promise(key, "")
            if held.tag == tag:
                count += 1
                if isinstance(request, Drop):
                    self._events.dropped.setdefault((key, tag), self._events.now)
                self._undo.append(lambda key=key, held=held: self._put(key, held))
                self._put(key, EMPTY)
        if isinstance(request, DropKeys):
            return Done()
        if batch == request.batch:
            self._set_collection((floor, batch, False))
        return Dropped(count)

    def _set_collection(self, collection: tuple[str, str, bool]) -> None:
        before = self.collection
        self._undo.append(lambda: setattr(self, "collection", before))
        self.collection = collection

    def _guard_matches(self, guard: Guard, process: str) -> bool:
        if "guard checked when connecting" in self._controls:
            link = (process, self._boot)
            if link in self._connected:
                return True
            if guard == self.guard:
                self._connected.add(link)
        return guard == self.guard

    def _register(self, ask: GuardedRequest) -> StepReply:
        held, promise = self.registers.get(ask.key, EMPTY), self.promises.get(ask.key, "")
        floor, batch, locked = self.collection
        top = max(held.tag, promise, "" if "no floor" in self._controls else floor)
        if isinstance(ask.request, Query):
            if not ask.request.want_value:
                tag = held.tag if ask.request.bare else top
                return Reply(Register(tag, VALUE, None), clock_ms=self.clock() if ask.request.clock else 0)
            if promise > held.tag or parse(held.kind).expires_ms:
                return Reply(held, promise, clock_ms=self.clock())
            return Reply(held)
        if isinstance(ask.request, Prepare) and ask.request.version:
            matches = is_value(held.kind) and parse(held.kind).version(held.tag) == ask.request.version
            if matches and promise <= held.tag and ask.request.tag > top:
                self._promise(ask.key, ask.request.tag)
            return Reply(held, self.promises.get(ask.key, ""), floor, self.clock())
        if isinstance(ask.request, Prepare):
            if ask.request.tag > top:
                self._promise(ask.key, ask.request.tag)
            if ask.request.tag < top and is_value(held.kind) and held.tag:
                held = replace(held, value=b"")  # a refused ballot gets no value
            return Reply(held, top, floor, self.clock())
        if isinstance(ask.request, Range):
            indexed = {*self.registers, *(() if "promises not listed" in self._controls else self.promises)}
            keys = sorted(key for key in indexed if key > ask.request.after)
            page = keys[: self._events.random.randint(1, ask.request.limit)]  # large values can shorten a page
            rows = {k: Reply(self.registers.get(k, EMPTY), self.promises.get(k, ""), "", self.clock()) for k in page}
            return Listed(EMPTY, rows=rows, more=page != keys)
        new = ask.request.register
        if held is EMPTY and new.tag <= floor and "no floor" not in self._controls:
            named = "" if locked and "lock ignored" not in self._controls else batch
            if not named or named != ask.request.vouched:
                self._events.count("store below the floor")
                return Floored("floor", True, floor, named)
            self._events.count("vouched store")
        if new.tag > held.tag:
            self._undo.append(lambda: (self._put(ask.key, held), self._put_promise(ask.key, promise)))
            self.registers[ask.key] = new
            if not promise and parse(new.kind).expires_ms:
                self.promises[ask.key] = PLACEHOLDER
        if held.tag <= new.tag:
            return Reply(new, promise)
        hidden = "no floor for collected promises" in self._controls
        return Reply(Register(held.tag, VALUE, None), promise, "" if hidden else floor)

    def _promise(self, key: str, promise: str) -> None:
        before = self.promises.get(key, "")
        if promise != before:
            self._undo.append(lambda: self._put_promise(key, before))
            self._put_promise(key, promise)

    def _put_promise(self, key: str, promise: str) -> None:
        if promise:
            self.promises[key] = promise
        else:
            self.promises.pop(key, None)

    def _put(self, key: str, register: object) -> None:
        if register is EMPTY:
            self.registers.pop(key, None)
        else:
            self.registers[key] = register

    def _move(self, move: SwapGuard) -> StepReply:
        if move.expected != self.guard or (move.expected is None and not self._empty()):
            return GuardMismatch(self.guard)
        if move.batch not in (None, self.collection[1]) and "collected beside a new node" not in self._controls:
            self._events.count("switch refused after a collection")
            return GuardMismatch(self.guard)
        before, collection = self.guard, self.collection

        def undo() -> None:
            self.guard, self.collection = before, collection

        self._undo.append(undo)
        if move.new.state == MEMBER and (before is None or before.state != MEMBER):
            self._undo_admission = undo
        kept = before.joined if before and before.incarnation == move.new.incarnation else ()
        self.guard = replace(move.new, joined=move.new.joined or kept)
        if move.batch is not None:
            self.collection = (*collection[:2], False)
        if move.new.state == RECOVERING:
            self.collection = (collection[0], move.new.incarnation, False)
        return Done()

    def _page(self, page: Page) -> StepReply:
        keys, cursor = self._scan(page.cursor)
        tags = ((key, self.registers[key].tag) for key in keys if key in self.registers)
        rows = tuple((key, tag) for key, tag in tags if not self._damaged(tag))
        promises = tuple(
            (k, self.promises[k]) for k in keys if k in self.promises and not self._damaged(self.promises[k])
        )
        return Rows(self.run_id, cursor, len(rows), rows, promises)

    def _scan(self, cursor: str) -> tuple[list[str], str]:
        """Model SCAN: the order depends on a per-process hash, and adding keys never reorders the others."""
        keys = {*self.registers, *self.promises}
        order = sorted((Random(f"{self.run_id}{key}").randrange(1, 1 << 30), key) for key in keys)
        after = [pair for pair in order if pair[0] > int(cursor)]
        cursor = "0" if len(after) <= PAGE_KEYS else str(after[PAGE_KEYS - 1][0])
        return [key for _, key in after[:PAGE_KEYS]], cursor
