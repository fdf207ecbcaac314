"""Runs a command in a process group of its own, for no longer than a lease. It knows nothing of the service."""

import contextlib
import math
import os
import signal
import subprocess
import sys
from collections.abc import Mapping, Sequence

from .keeper import Groups, Keeper, children, now, signal_group, wait_until
from .progress import say
from .terminal import Terminal

FORWARDED = ("SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT", "SIGUSR1", "SIGUSR2")
#: How long processes get to end by themselves after the command, such as a `tee` of its output, and after SIGKILL.
SETTLE_SECONDS, KILL_SECONDS = 1.0, 10.0
PR_SET_CHILD_SUBREAPER = 36


class Job:
    """It takes over this process's signal handlers and children. Times are those of `keeper.now`.

    `grace` is the number of seconds from SIGTERM to SIGKILL, and from SIGKILL to the end of the lease.
    """

    def __init__(self, grace: float) -> None:
        self._grace, self._keeper, self._terminal = grace, Keeper(grace), Terminal()
        self._group, self._lease_ends = 0, 0.0
        self._early_signals: list[int] = []
        self._handlers = contextlib.ExitStack()
        self._other_children = children(os.getpid())
        #: Whether `wait` has seen all of the command's processes end.
        self.ended = False
        _adopt_orphans()

    def start(self, command: Sequence[str], environment: Mapping[str, str], lease_ends: float) -> None:
        """Start the command, or raise OSError. Call this before starting any thread."""

        def before_exec() -> None:
            # The child registers itself, so that it never runs unguarded, even if its parent is killed right now.
            self._keeper.allow(os.getpid(), lease_ends)
            if now() >= lease_ends - 2 * self._grace:  # too late to start
                wait_until(lambda: self._keeper.gave_up, math.inf)
                os._exit(1)
            self._terminal.offer(os.getpid())

        for name in (*FORWARDED, "SIGTSTP") if self._terminal.exists else FORWARDED:
            if signal.getsignal(number := getattr(signal, name)) != signal.SIG_IGN:  # as SIGHUP is under nohup
                self._handlers.callback(signal.signal, number, signal.signal(number, self._forward))
        try:
            self._process = subprocess.Popen(
                command,
                env=environment,
                close_fds=False,  # pass on the caller's descriptors; our own are not inheritable
                process_group=0,
                preexec_fn=before_exec,
            )
        except OSError:
            self._terminal.take_back_if_abandoned()
            self._close()
            raise
        self._group, self._lease_ends = self._process.pid, lease_ends
        signal.signal(signal.SIGTTOU, signal.SIG_IGN)  # a warning from the background must not stop the renewals
        for number in self._early_signals:
            signal_group(self._group, number)

    def extend(self, lease_ends: float) -> None:
        self._lease_ends = lease_ends
        self._keeper.allow(self._group, lease_ends)

    def abort(self) -> None:
        """Have the keeper stop the command now."""
        self.extend(min(self._lease_ends, now() + 2 * self._grace))

    def wait(self) -> int | None:
        """Wait for the command, and stop the processes that it leaves behind.

        Returns its exit code as a shell reports it, or None if it was stopped for lack of a lease or a keeper.
        """
        code = self._wait_for_exit()
        if self._keeper.gave_up:
            code = None
        groups = Groups(self._group, os.getpgrp(), os.getsid(0), self._reap)
        if code is None or not wait_until(groups.ended, now() + SETTLE_SECONDS):
            groups.stop(self._lease_ends, self._grace)
            if code is not None:
                say("Warning: stopped the command's background processes. To let them finish, end it with `wait`.")
        self.ended = wait_until(groups.ended, now() + KILL_SECONDS)
        self._terminal.take_back(self._group)
        self._close()
        return code

    def _reap(self) -> set[int]:
        """Reap the children that have exited, and return the command's remaining ones, including its orphans."""
        with contextlib.suppress(ChildProcessError):
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass
        return children(os.getpid()) - self._other_children

    def _wait_for_exit(self) -> int | None:
        while True:
            pid, status = os.waitpid(-1, os.WUNTRACED)
            if pid == self._keeper.process.pid:
                if not os.WIFSTOPPED(status):
                    return None
                os.kill(pid, signal.SIGCONT)
            elif pid == self._group:
                if not os.WIFSTOPPED(status):
                    code = self._process.returncode = os.waitstatus_to_exitcode(status)
                    return code if code >= 0 else 128 - code
                self._terminal.on_stop(self._group, os.WSTOPSIG(status))

    def _forward(self, number: int, _frame: object) -> None:
        if self._group:
            signal_group(self._group, number)
        else:
            self._early_signals.append(number)

    def _close(self) -> None:
        self._keeper.dismiss()
        self._handlers.close()


def _adopt_orphans() -> None:
    """Reap the command's orphans ourselves. A container's init may never do so, and zombies keep a group alive."""
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)  # if the caller ignores it, exit codes are discarded
    if sys.platform == "linux":
        with contextlib.suppress(ImportError, OSError):  # Python can be built without ctypes
            import ctypes

            ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, ctypes.c_ulong(1))
