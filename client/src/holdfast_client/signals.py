"""This process's own signals.

The first SIGINT, SIGTERM or SIGHUP becomes a KeyboardInterrupt, and later ones are ignored so that the cleanup can
finish. Signals often come in pairs: timeout(1) signals both the process and its group.
"""

import contextlib
import os
import signal
import sys
from collections.abc import Iterator, Sequence

from .terminal import Terminal

#: Windows has no SIGHUP.
INTERRUPTS = [getattr(signal, name) for name in ("SIGINT", "SIGTERM", "SIGHUP") if hasattr(signal, name)]

_received = _deferring = False
#: The signal that `end_by_signal` raises, or 0.
_fatal = 0


class Wakeup:
    """Catches signals, and makes `descriptor` readable when one has arrived. A process can have only one."""

    def __init__(self, numbers: Sequence[int]) -> None:
        self.descriptor, writer = os.pipe()
        os.set_blocking(self.descriptor, False)
        os.set_blocking(writer, False)
        signal.set_wakeup_fd(writer, warn_on_full_buffer=False)
        for number in numbers:
            with contextlib.suppress(OSError):  # an emulator may reserve some
                signal.signal(number, lambda *_: None)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, numbers)

    def received(self) -> list[int]:
        """The new signals, lowest first, as the kernel delivers them. Nested handlers record them in reverse."""
        with contextlib.suppress(BlockingIOError):
            return sorted(os.read(self.descriptor, 4096))
        return []


def install() -> None:
    global _received, _fatal
    _received, _fatal = False, 0
    for number in INTERRUPTS:
        if signal.getsignal(number) != signal.SIG_IGN:  # as SIGHUP is under nohup
            signal.signal(number, _interrupt)


def note(number: int, reached_caller: bool = False) -> None:
    """A signal has ended the work. Decide whether it should end this process too, in place of an exit code.

    Programs rely on the exit codes, but two callers misread them. After Ctrl-C, bash continues its script unless the
    process dies of SIGINT. And systemd takes an exit code for a failure, even if it has asked for the stop.
    """
    global _fatal
    if os.name == "posix" and number in INTERRUPTS:
        ctrl_c = number == signal.SIGINT and (reached_caller or Terminal().in_foreground)
        if ctrl_c or os.environ.get("SYSTEMD_EXEC_PID") == str(os.getpid()):
            _fatal = number


def end_by_signal() -> None:
    """Die of the signal that `note` has chosen, if any. Call this after all cleanup."""
    if _fatal:
        signal.signal(_fatal, signal.SIG_DFL)
        if sys.stdout:
            with contextlib.suppress(OSError):
                sys.stdout.flush()
        signal.raise_signal(_fatal)


@contextlib.contextmanager
def blocked() -> Iterator[None]:
    """Block all signals in this thread. They stay blocked in a thread or process that it starts meanwhile."""
    mask = signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)


@contextlib.contextmanager
def deferred() -> Iterator[None]:
    """Delays the interrupt until the block has ended. For the main thread; does not nest."""
    global _deferring
    before, _deferring = _received, True
    try:
        yield
    finally:
        _deferring = False
    if _received and not before:
        raise KeyboardInterrupt


def _interrupt(number: int, _frame: object) -> None:
    global _received
    first, _received = not _received, True
    if not _fatal:
        note(number)
    if first and not _deferring:
        raise KeyboardInterrupt
