"""Tracks which thread and process each lease of one Lock object belongs to.

There can be several: a thread may still be working after its lease has expired and another thread has acquired the
lock. It must not renew or release its successor's lease, or get its fencing token.

Thread-safe without a mutex, because a fork or a signal handler could find one held.
"""

import contextlib
import os
import threading
from collections.abc import Iterator
from dataclasses import dataclass, field


@dataclass
class Lease:
    """One acquisition.

    `released` and `lost_in` are never reset, so a slow renewal in another thread cannot revive it.
    """

    value: bytes = b""
    token: str = ""
    version: str = ""
    ends: float = 0.0
    pid: int = field(default_factory=os.getpid)
    released: bool = False
    #: The thread whose renewal found that the lease was lost.
    lost_in: threading.Thread | None = None

    @property
    def held(self) -> bool:
        """Whether it was granted, and has been neither released nor found lost. It may have expired."""
        return bool(self.version) and not self.released and not self.lost_in

    @property
    def inherited(self) -> bool:
        """Whether this process got it through a fork."""
        return self.pid != os.getpid()


@dataclass(eq=False)
class _Holder:
    """Ties a thread to a lease: until it leaves the `with` block if `in_block`, and otherwise until any thread releases
    the lease.
    """

    lease: Lease
    in_block: bool = False
    leaving: bool = False
    thread: threading.Thread = field(default_factory=threading.current_thread)


class Holders:
    def __init__(self) -> None:
        self._holders: list[_Holder] = []
        self._latest = Lease()

    def own(self) -> Lease | None:
        """The lease that the calling thread is tied to."""
        for holder in reversed(self._holders.copy()):
            if holder.thread is threading.current_thread() and (holder.in_block or not holder.lease.released):
                return holder.lease
        return None

    def current(self) -> Lease:
        """The lease that a call acts on: the thread's own, or else the latest, so that other threads can renew and
        release it.
        """
        return self.own() or self._latest

    def add(self, lease: Lease) -> None:
        """Record that the calling thread was granted `lease`.

        It replaces a lease that this thread had, or found lost.
        """
        self._latest, caller = lease, threading.current_thread()
        running = threading.enumerate()
        for holder in self._holders.copy():
            if not holder.in_block and (
                holder.lease.released or holder.thread is caller or holder.thread not in running
            ):
                self._remove(holder)
            elif caller in (holder.thread, holder.lease.lost_in) and not holder.lease.inherited:
                holder.lease = lease
        self._holders.append(_Holder(lease))

    def enter_block(self) -> None:
        self._holders.append(_Holder(self.current(), in_block=True))

    @contextlib.contextmanager
    def leaving_block(self) -> Iterator[Lease]:
        """End the calling thread's block, and tie the thread to that block's lease meanwhile.

        A thread pool may leave a block in another thread than it entered. The oldest block then ends, which is never a
        successor's.
        """
        blocks = [holder for holder in self._holders.copy() if holder.in_block and not holder.leaving]
        own = [holder for holder in blocks if holder.thread is threading.current_thread()]
        ending = (
            own[-1]
            if own
            else next((holder for holder in blocks if not holder.lease.inherited), _Holder(self.current()))
        )
        self._holders.append(leaving := _Holder(ending.lease, in_block=True, leaving=True))
        self._remove(ending)
        try:
            yield leaving.lease
        finally:
            self._remove(leaving)

    def _remove(self, holder: _Holder) -> None:
        with contextlib.suppress(ValueError):  # already gone
            self._holders.remove(holder)
