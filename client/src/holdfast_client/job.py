"""Runs a command as if it were in this process's place, for no longer than a lease. It knows nothing of the service.

The command joins the caller's process group, and so shares its terminal and signals. It leads a group of its own only
if this process does, or if its processes could not be found otherwise.
"""

import contextlib
import math
import os
import signal
from collections.abc import Mapping, Sequence
from multiprocessing.connection import wait

from . import signals
from .keeper import TICK_SECONDS, Keeper
from .launch import Launch
from .processes import Processes, adopt_orphans, children, group_of, in_another_session, now, signal_group, signal_set
from .progress import say
from .relay import SPREAD_SECONDS, Reach, Received, Relay, can_tell_reach, forward
from .terminal import Terminal

#: How long processes can outlive the command, as a `tee` of its output does, before they are reported or stopped.
SETTLE_SECONDS = 1.0


class Job:
    """It takes over this process's signal handlers and children. Times are those of `processes.now`.

    `grace` is the number of seconds from SIGTERM to SIGKILL, and from SIGKILL to the end of the lease.
    """

    def __init__(self, grace: float) -> None:
        self._grace, self._keeper, self._terminal = grace, Keeper(grace), Terminal()
        self._own_group = not (adopt_orphans() and can_tell_reach()) or os.getpgrp() == os.getpid()
        self._other_children = children(os.getpid())
        self._lease_ends, self._exited_at = 0.0, math.inf
        #: The exit code, or minus the signal that ended the job.
        self._code: int | None = None
        #: The latest signal that was meant to end the job.
        self._stop: Received | None = None
        #: The orphans in other sessions, and when each was first seen.
        self._detached: dict[int, float] = {}
        self._received: dict[int, Reach] = {}
        #: Whether `wait` has seen all of the command's processes end.
        self.ended = False

    def start(self, command: Sequence[str], variables: Mapping[str, str], lease_ends: float) -> None:
        """Start the command, with `variables` added to its environment."""
        self._launch = Launch(command, variables)
        self._pid = self._keeper.prepare(self._launch, self._own_group)
        self._group = self._pid if self._own_group else os.getpgrp()
        self._processes = Processes(self._pid if self._own_group else None, self._roots)
        self._relay = Relay(self._terminal.exists)
        if self._own_group and self._terminal.exists:
            signal.signal(signal.SIGTSTP, lambda number, _: signal_group(self._group, number))
            signal.signal(signal.SIGTTOU, signal.SIG_IGN)  # a warning from the background must not stop the renewals
            self._terminal.offer(self._group)
        self.extend(lease_ends)

    def extend(self, lease_ends: float) -> None:
        self._lease_ends = lease_ends
        self._keeper.allow(lease_ends)

    def abort(self) -> None:
        """Have the keeper stop the command now."""
        self.extend(min(self._lease_ends, now() + 2 * self._grace))

    def wait(self) -> int | None:
        """Wait for the command and the processes that it leaves behind. Raises OSError if it could not be executed.

        Returns its exit code as a shell reports it, or None if it was stopped for lack of a lease or a keeper.
        """
        try:
            while self._code is None and not self._keeper.gone:
                self._step(TICK_SECONDS)
            self._wait_for_the_rest()
            in_time = now() < self._lease_ends - 2 * self._grace and not self._keeper.gone
        finally:
            self._close()
        if self._code is None or not in_time:
            return None
        if self._code >= 0:
            return self._code
        number, reach = -self._code, self._received.get(-self._code)
        if reach or number == signal.SIGINT:  # Ctrl-C misses this process while the command's group has the terminal
            signals.note(number, reached_caller=reach in (Reach.GROUP, Reach.ALL) and not self._own_group)
        return 128 + number

    def _wait_for_the_rest(self) -> None:
        """Wait for the processes that outlive the command. After a stop, wait only for those that are acting on it."""
        reported = False
        while not self._keeper.gone and (self._relay.pending or not self._processes.ended()):
            settled = now() >= self._exited_at + SETTLE_SECONDS
            if settled and not self._relay.pending:
                rest = self._processes.roots()
                if self._stop and not any(self._has_got(pid, self._stop) for pid in rest):
                    say("Warning: the command was interrupted, so its remaining processes are being stopped.")
                    return
                if not reported:
                    listed = ", ".join(map(str, sorted(rest))) or f"group {self._group}"
                    say(f"The command has exited. Holding the lock until its background processes end: {listed}")
                    reported = True
            self._step(TICK_SECONDS if settled else TICK_SECONDS / 10)

    def _has_got(self, pid: int, stop: Received) -> bool:
        reached = stop.reach is Reach.ALL or (stop.reach is Reach.GROUP and group_of(pid) == self._group)
        return reached and stop.number not in signal_set(pid, "SigIgn")

    def _step(self, seconds: float) -> None:
        """Wait up to `seconds` for an event, and handle whatever has happened."""
        wait([self._keeper.channel, self._relay.wakeup.descriptor], seconds)
        self._keeper.process.send_signal(signal.SIGCONT)  # in case somebody has stopped it
        for received in self._relay.poll():
            self._on_signal(received)
        for status in self._keeper.statuses():
            if self._code is None:
                self._on_status(status)
        if not (self._stop or self._relay.pending or self._keeper.gone):
            self._spare_daemons()

    def _on_signal(self, received: Received) -> None:
        number, late = received.number, received.at > self._exited_at
        self._received[number] = received.reach
        if self._code is None:
            forward(received, self._pid)
        elif received.reach is Reach.GROUP and self._own_group:
            signal_group(self._group, number)
        # a running command may take SIGHUP or SIGQUIT for something else, such as a reload
        stops = [signal.SIGINT, signal.SIGTERM, *([] if self._code is None else [signal.SIGHUP, signal.SIGQUIT])]
        if number in stops and number not in self._launch.ignored:
            # after a second request, wait for nobody
            self._stop = received._replace(reach=Reach.PROCESS) if late and self._stop else received
            if late:  # it cuts the background work short, so the job has not succeeded
                self._code = self._code or -number

    def _on_status(self, status: int) -> None:
        if os.WIFSTOPPED(status):
            if self._own_group:
                self._terminal.on_stop(self._group, os.WSTOPSIG(status))
            return
        self._relay.collect()  # the signal that ended the command must not count as a later one
        self._code, self._exited_at = os.waitstatus_to_exitcode(status), now()
        if self._terminal.exists:
            signal.signal(signal.SIGTSTP, signal.SIG_DFL)  # there is no command left to stop with
        had_terminal = self._own_group and self._terminal.take_back(self._group)
        if self._code < 0 and not self._stop:
            typed = had_terminal and -self._code in (signal.SIGINT, signal.SIGQUIT)
            reach = Reach.GROUP if typed else self._received.get(-self._code, Reach.PROCESS)
            self._stop = Received(-self._code, reach, now())

    def _spare_daemons(self) -> None:
        """A daemon has left the session and lost its parent, and not because the job is being stopped."""
        orphans = filter(in_another_session, self._roots() - {self._pid})
        self._detached = {pid: self._detached.get(pid, now()) for pid in orphans}
        daemons = {pid for pid, since in self._detached.items() if now() >= since + SPREAD_SECONDS}
        if daemons != self._processes.daemons:
            self._processes.daemons = daemons
            self._keeper.spare(daemons)

    def _roots(self) -> set[int]:
        """The command and its orphans. They are the keeper's children, and this process's once the keeper is gone."""
        found = children(self._keeper.process.pid)
        if self._keeper.process.poll() is None:
            return found
        with contextlib.suppress(ChildProcessError):
            while os.waitpid(-1, os.WNOHANG)[0]:
                pass
        return children(os.getpid()) - self._other_children - self._relay.sentinels

    def _close(self) -> None:
        if self._keeper.gone:
            self._keeper.process.wait()
        self.ended = self._processes.ended() or self._processes.stop(self._lease_ends, self._grace)
        if self._own_group:
            self._terminal.take_back(self._group)
        self._keeper.dismiss()
        self._relay.close()
