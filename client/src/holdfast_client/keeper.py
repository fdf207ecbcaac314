"""The keeper: a process that stops a command before its lease ends, whatever becomes of the lock's holder.

The holder cannot guarantee that itself: it may be killed or stopped, or its renewal may block. So it sends the end of
each lease through a pipe. The command's processes get SIGTERM two grace periods before that end, or as soon as the
pipe closes, and SIGKILL one grace period later.

This file runs as a script in a session of its own, so that signals for the holder's name, group or terminal miss it.
It imports nothing from the package.
"""

import contextlib
import math
import os
import select
import signal
import struct
import subprocess
import sys
import time
from collections.abc import Callable

#: A process group and the end of its lease. A write of this size to a pipe is atomic.
MESSAGE = struct.Struct("qd")
#: How often the keeper reads the clock, because a timeout does not run while the machine is suspended.
TICK_SECONDS = 0.1


class Keeper:
    """The holder's handle on a keeper process. `grace` is in seconds."""

    def __init__(self, grace: float) -> None:
        (orders, self._orders), (self._reports, reports) = os.pipe(), os.pipe()
        script = [sys.executable, "-I", "-S", __file__, str(grace), str(os.getpgrp()), str(os.getsid(0))]
        self.process = subprocess.Popen(script, stdin=orders, stdout=reports, start_new_session=True)
        os.close(orders)
        os.close(reports)
        if not os.read(self._reports, 1):
            raise OSError(f"cannot start {__file__} with {sys.executable}. Install holdfast-client with pip")

    def allow(self, group: int, lease_ends: float) -> None:
        with contextlib.suppress(BrokenPipeError):  # `gave_up` reports it
            os.write(self._orders, MESSAGE.pack(group, lease_ends))

    @property
    def gave_up(self) -> bool:
        """Whether the keeper has begun to stop the command, or has died."""
        return bool(select.select([self._reports], [], [], 0)[0])

    def dismiss(self) -> None:
        self.process.kill()
        self.process.wait()


def now() -> float:
    """Seconds on a clock that all processes share, and that runs while the machine is suspended."""
    return time.clock_gettime(getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC))


def signal_group(group: int, number: int) -> bool:
    """Signal a process group, and return whether it exists."""
    try:
        os.killpg(group, number)
    except ProcessLookupError:
        return False
    except PermissionError:  # all of its processes are another user's
        pass
    return True


def wait_until(condition: Callable[[], bool], deadline: float) -> bool:
    while not (met := condition()) and now() < deadline:
        time.sleep(0.005)
    return met


def children(pid: int) -> set[int]:
    """A process's children. Empty without Linux's /proc."""
    found: set[int] = set()
    with contextlib.suppress(OSError):
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(OSError), open(f"/proc/{pid}/task/{thread}/children") as listed:
                found.update(map(int, listed.read().split()))
    return found


class Groups:
    """A command's process group, and any that its descendants have created, as timeout(1) does.

    The search starts at the processes `roots()`. It spares the holder's group, and daemons, which have left `session`.
    """

    def __init__(self, group: int, holders_group: int, session: int, roots: Callable[[], set[int]]) -> None:
        self._groups, self._holders_group, self._session, self._roots = {group}, holders_group, session, roots

    def ended(self) -> bool:
        self._signal(0)
        return not self._groups

    def stop(self, lease_ends: float, grace: float) -> None:
        """Send SIGTERM, and SIGKILL after `grace` seconds, or sooner if less than that would be left of the lease."""
        kill_at = min(now() + grace, lease_ends - grace)
        if now() < kill_at:
            self._signal(signal.SIGTERM)
            self._signal(signal.SIGCONT)  # a stopped process cannot clean up
        if not wait_until(self.ended, kill_at):
            self._signal(signal.SIGKILL)

    def _signal(self, number: int) -> None:
        pending = self._roots()
        while pending:
            with contextlib.suppress(OSError):
                if os.getsid(pid := pending.pop()) == self._session:
                    self._groups |= {os.getpgid(pid)} - {self._holders_group}
                    pending |= children(pid)
        self._groups = {group for group in self._groups if signal_group(group, number)}


def _report() -> None:
    with contextlib.suppress(BrokenPipeError):
        os.write(sys.stdout.fileno(), b".")


def _keep(grace: float, holders_group: int, session: int) -> None:
    for name in ("SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2"):
        signal.signal(getattr(signal, name), signal.SIG_IGN)  # systemd signals every process of a unit
    _report()  # ready
    group, lease_ends = 0, math.inf
    while True:
        left = lease_ends - 2 * grace - now()
        if select.select([sys.stdin], [], [], max(0, min(left, TICK_SECONDS)) if group else None)[0]:
            if not (message := os.read(sys.stdin.fileno(), MESSAGE.size)):
                break
            group, lease_ends = MESSAGE.unpack(message)
        elif left <= 0:
            break
    if group:
        _report()  # giving up
        Groups(group, holders_group, session, lambda: {group}).stop(lease_ends, grace)


if __name__ == "__main__":
    _keep(float(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3]))
