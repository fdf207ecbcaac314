"""`holdfast compare --heal`: brings the newest version of a key to the nodes that lack it, while clients use them.

No node loses its vote, and nothing is written that was not written already. Why that is safe:

- CP: each key is read as a client would read it, but for the end: the read is over only when all nodes that were
  compared have answered and hold what it found (``CpService.spread``). So it stores the largest tag of a majority or
  more on nodes that have less, which any read may do at any time: stores keep the larger tag, so a write that runs
  beside it is not lost, whichever comes first, and two healers do the same twice. What a minority holds had no known
  outcome; from now on it counts as written, as after any client's read that had met it.
- CP, deleted keys: a node without the key refuses a tag at or below its floor. The read then goes the way of every
  read: only if a member still holds that tag after the refusal is it stored there (cp/registers.py has the argument).
  That rests on members' data being whole. So a key that only a minority holds, at or below the floor of all others,
  is never touched (class *in_doubt*): if a disk was restored behind a node's back, it was deleted.
- AP: the entries are merged like those of the comparison of digests (ap/merging.py). Last writer wins in one step on
  the node, so a newer write stays. A node that was asked before a collection of tombstones refuses them.

Not healed are *parked* versions, whose origin must write them anew once its clock is right; CP keys with two contents
under one tag, as no rule tells which one was written; what is *damaged*; and what a node misses that lost much
(``judge.MUCH``).
"""

from __future__ import annotations

import time
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor

from ..ap.merging import Broken, Merging
from ..cp.service import CpService
from ..errors import ServiceError
from ..nodes.pool import Nodes
from ..region.watch import PeerWatch
from ..settings import Settings
from .judge import CP, Found

AT_ONCE = 8
#: While tombstones are collected nodes refuse what is below them: it is tried again, and with few entries at a time.
ATTEMPTS, PAUSE_SEC, FEW = 6, 0.3, 8


class Healer:
    """A context manager. ``healed``: how many keys; ``problems``: why others were not, and how many."""

    def __init__(self, settings: Settings) -> None:
        self._nodes = Nodes(settings)
        self._watch = PeerWatch(settings, self._nodes)
        self._cp = CpService(self._nodes, max(2.0, settings.network_timeout_sec * 3))
        self._merging = Merging(settings, self._nodes, lambda _node, flat: len(flat) // 2)
        self._pool = ThreadPoolExecutor(AT_ONCE)
        self.healed = 0
        self.problems: Counter[str] = Counter()

    def __enter__(self) -> Healer:
        self._nodes.start()
        self._watch.start()
        return self

    def __exit__(self, *_why: object) -> None:
        self._pool.shutdown()
        self._watch.stop()
        self._nodes.stop()

    def heal(self, found: list[Found]) -> None:
        left, why = found, dict[bytes, str]()
        for attempt in range(ATTEMPTS):
            if not left:
                break
            if attempt:
                time.sleep(PAUSE_SEC)
            registers = [one for one in left if one.face == CP]
            entries = [one for one in left if one.face != CP]
            why = dict(zip((one.key for one in registers), self._pool.map(self._spread, registers), strict=True))
            why |= self._merge(entries, FEW if attempt else len(entries))
            left = [one for one in left if why.get(one.key)]
        self.healed += len(found) - len(left)
        self.problems.update(why[one.key] for one in left)

    def _spread(self, one: Found) -> str:
        """'' or why not."""
        try:
            self._cp.spread(one.key[3:].decode(), tuple(one.held))
        except ServiceError as why:
            return str(why)
        except UnicodeError:
            return "the key is not valid UTF-8"
        return ""

    def _merge(self, found: list[Found], at_once: int) -> dict[bytes, str]:
        """Why not, by key."""
        wanted: dict[tuple[str, str], list[bytes]] = defaultdict(list)
        for one in found:
            if one.differs is not None:
                for target in one.differs.behind:
                    wanted[target, one.differs.holders[0]].append(one.key)
        failed: dict[bytes, str] = {}
        for (target, source), keys in wanted.items():
            for at in range(0, len(keys), at_once):
                part = keys[at : at + at_once]
                try:
                    self._take(target, source, [key[3:] for key in part])
                except Broken as why:
                    failed |= dict.fromkeys(part, str(why))
        return failed

    def _take(self, target: str, source: str, keys: list[bytes]) -> None:
        guard = self._nodes.guards.usable(target)
        if guard is None:
            raise Broken(f"{target} is not writable: {self._nodes.guard_state(target)}")
        self._merging.take(target, guard, source, keys)
