"""Finds and stops a command's processes. On Linux these are all its descendants, and elsewhere its process group."""

import contextlib
import os
import signal
import time
from collections.abc import Callable

#: How long processes get to disappear after SIGKILL.
KILL_SECONDS = 10.0
PR_SET_CHILD_SUBREAPER = 36


class Processes:
    """The processes `roots()` with their descendants, and `group` if the command has one of its own."""

    def __init__(self, group: int | None, roots: Callable[[], set[int]]) -> None:
        self._group, self._roots = group, roots
        #: Roots that no longer count as the command's.
        self.daemons: set[int] = set()

    def roots(self) -> set[int]:
        return self._roots() - self.daemons

    def ended(self) -> bool:
        if self._group and not signal_group(self._group, 0):
            self._group = None  # its number may be reused
        # Look twice, because Linux can omit a child while another is being reaped.
        return not (self.roots() or self.roots() or self._group)

    def stop(self, lease_ends: float, grace: float) -> bool:
        """Send SIGTERM, and SIGKILL after `grace` seconds, or sooner if less than that would be left of the lease.

        Returns whether all processes have ended.
        """
        kill_at = min(now() + grace, lease_ends - grace)
        if now() < kill_at:
            self._signal(signal.SIGTERM)
            self._signal(signal.SIGCONT)  # a stopped process cannot clean up
        return wait_until(self.ended, kill_at) or wait_until(self._kill, now() + KILL_SECONDS)

    def _kill(self) -> bool:
        self._signal(signal.SIGKILL)
        return self.ended()

    def _signal(self, number: int) -> None:
        """Signal each process once, and parents first, so that a script does not go on to its next line."""
        found = list(self.roots())
        for pid in found:
            found.extend(children(pid).difference(found))
        if self._group:
            signal_group(self._group, number)
        for pid in found:
            if group_of(pid) != self._group:
                signal_process(pid, number)


def now() -> float:
    """Seconds on a clock that all processes share, and that runs while the machine is suspended."""
    return time.clock_gettime(getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC))


def wait_until(condition: Callable[[], bool], deadline: float) -> bool:
    while not (met := condition()) and now() < deadline:
        time.sleep(0.005)
    return met


def signal_process(pid: int, number: int) -> None:
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.kill(pid, number)


def signal_group(group: int, number: int) -> bool:
    """Signal a process group, and return whether it exists."""
    try:
        os.killpg(group, number)
    except ProcessLookupError:
        return False
    except PermissionError:  # all of its processes are another user's
        pass
    return True


def group_of(pid: int) -> int | None:
    with contextlib.suppress(OSError):
        return os.getpgid(pid)
    return None


def in_another_session(pid: int) -> bool:
    with contextlib.suppress(OSError):
        return os.getsid(pid) != os.getsid(0)
    return False


def children(pid: int) -> set[int]:
    """A process's children. Empty without Linux's /proc."""
    found: set[int] = set()
    with contextlib.suppress(OSError):
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(OSError), open(f"/proc/{pid}/task/{thread}/children") as listed:
                found.update(map(int, listed.read().split()))
    return found


def signal_set(pid: int, field: str) -> set[int]:
    """The signals in a field of /proc/PID/status, such as SigIgn. Empty if there is no such field."""
    with contextlib.suppress(OSError), open(f"/proc/{pid}/status", errors="replace") as status:
        for line in status:
            if line.startswith(f"{field}:"):
                bits = int(line.split()[1], 16)
                return {bit + 1 for bit in range(bits.bit_length()) if bits >> bit & 1}
    return set()


def adopt_orphans() -> bool:
    """Become the parent of any descendant that loses its own. Returns whether all descendants can now be found."""
    if os.path.exists("/proc/self/task"):
        with contextlib.suppress(ImportError, OSError, AttributeError):  # Python can be built without ctypes
            import ctypes

            failed = ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(1))
            return not failed and os.path.exists(f"/proc/self/task/{os.getpid()}/children")
    return False
