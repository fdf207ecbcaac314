"""Passes this process's signals on to a command, unless their sender has signalled the command too.

A signal does not say who else got it: `kill PID` reaches one process, Ctrl-C a process group, and systemd every process
of a unit. Two idle *sentinel* processes tell these apart. One is in this process's group, and the other is not.
"""

import enum
import os
import shutil
import signal
import subprocess
import sys
from typing import NamedTuple

from . import signals
from .processes import group_of, now, signal_group, signal_process, signal_set

#: How long a sender gets to reach the other processes, and so the delay of a forwarded signal.
SPREAD_SECONDS = 0.2
#: A sentinel's signal is unrelated if it came this long before this process's own.
STALE_SECONDS = 2.0
#: Real-time signals are forwarded too. The others cannot be caught, or report this process's own faults and children.
FORWARDED = ("HUP", "INT", "QUIT", "ABRT", "USR1", "USR2", "ALRM", "TERM", "URG", "VTALRM", "PROF", "WINCH", "PWR")
#: On a terminal, these suspend and resume this process. Without one, some daemons use them for their own purposes.
JOB_CONTROL = ("TSTP", "TTIN", "TTOU", "CONT")


class Reach(enum.Enum):
    PROCESS = enum.auto()
    GROUP = enum.auto()
    ALL = enum.auto()


class Received(NamedTuple):
    number: int
    reach: Reach
    at: float


def can_tell_reach() -> bool:
    """Whether /proc shows signals. Python ignores SIGPIPE, so this set is never empty there."""
    return bool(signal_set(os.getpid(), "SigIgn"))


class Relay:
    """Takes over this process's signal handlers."""

    def __init__(self, has_terminal: bool) -> None:
        self._outside, self._inside = _Sentinel(own_session=True), _Sentinel(own_session=False)
        names = FORWARDED if has_terminal else FORWARDED + JOB_CONTROL
        self._numbers = [getattr(signal, f"SIG{name}") for name in names if hasattr(signal, f"SIG{name}")]
        if hasattr(signal, "SIGRTMIN"):
            self._numbers += range(signal.SIGRTMIN, signal.SIGRTMAX + 1)
        self._interrupts = {number: signal.getsignal(number) for number in signals.INTERRUPTS}
        self.wakeup = signals.Wakeup(self._numbers)
        #: The signals whose reach is not known yet, with their times of arrival.
        self.pending: list[tuple[int, float]] = []

    @property
    def sentinels(self) -> set[int]:
        return {self._outside.process.pid, self._inside.process.pid}

    def collect(self) -> None:
        self.pending += [(number, now()) for number in self.wakeup.received() if number in self._numbers]

    def poll(self) -> list[Received]:
        """Return the signals that arrived SPREAD_SECONDS ago. Call this regularly, and when `wakeup` is readable."""
        self.collect()
        due, found = now() - SPREAD_SECONDS, []
        self._outside.poll()
        self._inside.poll()
        while self.pending and self.pending[0][1] <= due:
            number, at = self.pending.pop(0)
            reach = self._reach(number, at - STALE_SECONDS)
            if reach is not Reach.PROCESS:  # timeout(1) signals both the process and its group
                self.pending = [each for each in self.pending if each[0] != number]
            found.append(Received(number, reach, at))
        return found

    def close(self) -> None:
        """Let signals interrupt this process again. Those that only the command had a use for stay harmless."""
        self._outside.close()
        self._inside.close()
        for number, handler in self._interrupts.items():
            signal.signal(number, handler)

    def _reach(self, number: int, since: float) -> Reach:
        inside, outside = self._inside.take(number, since), self._outside.take(number, since)
        if inside and outside:
            return Reach.ALL
        return Reach.GROUP if inside or not can_tell_reach() else Reach.PROCESS


def forward(received: Received, command: int) -> None:
    """Signal the processes that the sender would have reached if `command` were in this process's place."""
    if received.reach is Reach.PROCESS:
        signal_process(command, received.number)
    elif received.reach is Reach.GROUP and (group := group_of(command)) and group != os.getpgrp():
        signal_group(group, received.number)


class _Sentinel:
    """A process that blocks all signals, so that /proc lists those sent to it. It ends when its input closes."""

    def __init__(self, own_session: bool) -> None:
        self._own_session = own_session
        self.process = self._start()
        self._seen: dict[int, float] = {}

    def poll(self) -> None:
        """Note the pending signals. They cannot be cleared, so replace a process that has any."""
        if self.process.poll() is not None or signal_set(self.process.pid, "ShdPnd"):
            try:
                replacement = self._start()
            except OSError:  # out of processes or memory; the next poll tries again
                return
            self._seen |= dict.fromkeys(signal_set(self.process.pid, "ShdPnd"), now())
            self.close()
            self.process = replacement

    def take(self, number: int, since: float) -> bool:
        """Whether this signal has been seen since that time. Each sighting counts once."""
        return number in self._seen and self._seen.pop(number) >= since

    def close(self) -> None:
        with self.process:
            self.process.kill()

    def _start(self) -> subprocess.Popen[bytes]:
        cat = shutil.which("cat", path=os.defpath)  # small, and a signal for this process's name misses it
        command = [cat] if cat else [sys.executable, "-I", "-S", "-c", "import os; os.read(0, 1)"]
        with signals.blocked():
            return subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, start_new_session=self._own_session
            )
