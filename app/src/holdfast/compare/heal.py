"""`holdfast compare --heal`: copies the newest version of a key to the nodes that lack it, under live traffic.

No node leaves the quorum, and only existing versions are written. This is safe for the following reasons:

- CP: healing is a client read, except that it completes only when every compared node has replied and stores the result
  (``CpService.spread``). It writes back the highest tag found on at least a majority, which any read may do at any
  time. Nodes keep the higher tag, so a concurrent write survives in either order, and concurrent healers are harmless.
  A write held by a minority had an unknown outcome. Healing commits it, as any client read that saw it would.
- CP, deleted keys: a node without the key rejects a tag at or below its garbage collection floor. As in any read, the
  tag is then stored only if a member still holds it after the rejection (see cp/registers.py for the proof). This
  assumes that members' data is intact. So a key held only by a minority, at or below the floor of all other nodes, is
  never touched (class *in_doubt*): it may be a deleted key that came back with an undetected disk restore.
- AP: entries are merged as in the divergence check (ap/merging.py). The node applies last-writer-wins atomically, so a
  newer write survives. It rejects entries that were fetched before a tombstone collection.

These are not healed: *parked* versions, which their origin must restamp once its clock is correct; CP keys with two
values under one tag, because the right one cannot be determined; *damaged* keys; and keys missing from a node that
needs a full repair (``classify.FULL_REPAIR_KEYS``).
"""

from __future__ import annotations

import time
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor

from ..ap.merging import MergeAborted, Merger
from ..cp.service import CpService
from ..errors import ServiceError
from ..nodes.pool import Nodes
from ..region.watch import PeerWatch
from ..settings import Settings
from .classify import CP, KeyResult

CONCURRENCY = 8
#: During a tombstone collection nodes reject older entries, so failed keys are retried in small batches.
ATTEMPTS, PAUSE_SEC, RETRY_BATCH_SIZE = 6, 0.3, 8


class Healer:
    """A context manager that heals keys. ``healed`` counts successes, and ``problems`` counts failures by reason."""

    def __init__(self, settings: Settings) -> None:
        self._nodes = Nodes(settings)
        self._watch = PeerWatch(settings, self._nodes)
        self._cp = CpService(self._nodes, max(2.0, settings.network_timeout_sec * 3))
        self._merging = Merger(settings, self._nodes, lambda _node, flat: len(flat) // 2)
        self._pool = ThreadPoolExecutor(CONCURRENCY)
        self.healed = 0
        self.problems: Counter[str] = Counter()

    def __enter__(self) -> Healer:
        self._nodes.start()
        self._watch.start()
        return self

    def __exit__(self, *_exc_info: object) -> None:
        self._pool.shutdown()
        self._watch.stop()
        self._nodes.stop()

    def heal(self, results: list[KeyResult]) -> None:
        pending, errors = results, dict[bytes, str]()
        for attempt in range(ATTEMPTS):
            if not pending:
                break
            if attempt:
                time.sleep(PAUSE_SEC)
            registers = [result for result in pending if result.mode == CP]
            entries = [result for result in pending if result.mode != CP]
            errors = dict(
                zip((result.key for result in registers), self._pool.map(self._spread, registers), strict=True)
            )
            errors |= self._merge(entries, RETRY_BATCH_SIZE if attempt else len(entries))
            pending = [result for result in pending if errors.get(result.key)]
        self.healed += len(results) - len(pending)
        self.problems.update(errors[result.key] for result in pending)

    def _spread(self, result: KeyResult) -> str:
        """Heal one CP key. Return the error message, or '' on success."""
        try:
            self._cp.spread(result.key[3:].decode(), tuple(result.entries))
        except ServiceError as error:
            return str(error)
        except UnicodeError:
            return "the key is not valid UTF-8"
        return ""

    def _merge(self, results: list[KeyResult], batch_size: int) -> dict[bytes, str]:
        """Heal AP keys. Return an error message for each key that failed."""
        transfers: dict[tuple[str, str], list[bytes]] = defaultdict(list)
        for result in results:
            if result.difference is not None:
                for target in result.difference.behind:
                    transfers[target, result.difference.holders[0]].append(result.key)
        failed: dict[bytes, str] = {}
        for (target, source), keys in transfers.items():
            for start in range(0, len(keys), batch_size):
                batch = keys[start : start + batch_size]
                try:
                    self._copy_keys(target, source, [key[3:] for key in batch])
                except MergeAborted as error:
                    failed |= dict.fromkeys(batch, str(error))
        return failed

    def _copy_keys(self, target: str, source: str, keys: list[bytes]) -> None:
        guard = self._nodes.guards.usable(target)
        if guard is None:
            raise MergeAborted(f"{target} is not writable: {self._nodes.guard_state(target)}")
        self._merging.merge(target, guard, source, keys)
