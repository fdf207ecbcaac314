"""Tracks which thread and process each lease of one Lock object belongs to.

There can be several: a thread may still be working after its lease has expired and another thread has acquired the
lock. It must not renew or release its successor's lease, or get its fencing token.

A pool's threads, however, take turns working for one holder. If that holder finds its lease lost and then acquires
another, the thread that acquired the first must act on the replacement in its later tasks.

Thread-safe without a mutex, because a fork or a signal handler could find one held.
"""

import contextlib
import os
import threading
from collections.abc import Iterator
from dataclasses import dataclass, field

from . import call_stack


@dataclass(eq=False)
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
    #: The next lease, if its acquisition began after this one was found lost.
    replacement: "Lease | None" = None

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
    stack: call_stack.Stack = field(default_factory=call_stack.capture)


class Holders:
    def __init__(self) -> None:
        self._holders: list[_Holder] = []
        self._latest = Lease()

    def caller_holds(self) -> bool:
        """Whether the calling thread is tied to a lease that this process holds."""
        return any(holder.lease.held and not holder.lease.inherited for holder in self._own())

    def current(self) -> Lease:
        """The lease that a call acts on: the thread's own, or else the latest, so that other threads can renew and
        release it.
        """
        for holder in reversed(self._own()):
            lease = self._lease_of(holder)
            if holder.in_block or not lease.released:
                return lease
        return self._latest

    def known_loss(self) -> Lease | None:
        """The latest lease, if it was found lost."""
        latest = self._latest
        return latest if latest.lost_in and not latest.inherited else None

    def add(self, lease: Lease, lost: Lease | None) -> None:
        """Record that the calling thread was granted `lease`. `lost` was the `known_loss` when it asked for it.

        It replaces a lease that this thread had, or found lost.
        """
        if lost is self._latest:
            lost.replacement = lease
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

    def release(self, lease: Lease) -> None:
        lease.released = True
        for holder in self._holders.copy():
            if holder.lease is lease and not holder.in_block:
                self._remove(holder)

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
        self._holders.append(leaving := _Holder(self._lease_of(ending), in_block=True, leaving=True))
        self._remove(ending)
        try:
            yield leaving.lease
        finally:
            self._remove(leaving)

    def _own(self) -> list[_Holder]:
        return [holder for holder in self._holders.copy() if holder.thread is threading.current_thread()]

    def _lease_of(self, holder: _Holder) -> Lease:
        """The holder's lease, or its replacement if the task that acquired it is over, but never another block's."""
        lease = holder.lease
        if lease.replacement and not holder.leaving and call_stack.in_another_task(holder.stack):
            taken = [other.lease for other in self._holders.copy() if holder.in_block and other.in_block]
            while lease.replacement and lease.replacement not in taken:
                lease = lease.replacement
        return lease

    def _remove(self, holder: _Holder) -> None:
        with contextlib.suppress(ValueError):  # already gone
            self._holders.remove(holder)
