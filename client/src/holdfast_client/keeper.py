"""The keeper: a process that stops a command before its lease ends, whatever becomes of the lock's holder.

The holder cannot guarantee that itself: it may be killed or stopped, or its renewal may block. So it sends the end of
each lease through a socket. The command's processes get SIGTERM two grace periods before that end, or as soon as the
socket closes, and SIGKILL one grace period later.

The keeper is the command's parent and adopts its orphans, so it finds them in any process group or session. Signals for
the holder's name, group or terminal miss it, and it blocks those that it can.
"""

import contextlib
import math
import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from multiprocessing.connection import Connection, Pipe, wait
from typing import NoReturn

from . import signals
from .launch import Launch
from .processes import Processes, adopt_orphans, children, now

#: How often the keeper reads the clock, because a timeout does not run while the machine is suspended.
TICK_SECONDS = 0.1
#: Runs `main` without the package's __init__, whose imports would double the keeper's start-up time and memory.
PROGRAM = f"""import sys, types
package = sys.modules["{__package__}"] = types.ModuleType("{__package__}")
package.__path__ = [sys.argv[1]]
from {__name__} import main
main(int(sys.argv[2]), float(sys.argv[3]))"""


class Keeper:
    """The holder's handle on a keeper process. `grace` is in seconds. Create it before starting any thread."""

    def __init__(self, grace: float) -> None:
        self.channel, theirs = Pipe()
        #: Whether `statuses` has found that the keeper has died, or has stopped the command and exited.
        self.gone = False
        with theirs, signals.blocked():
            os.set_inheritable(theirs.fileno(), True)
            arguments = [os.path.dirname(__file__), str(theirs.fileno()), str(grace)]
            self.process = subprocess.Popen(
                [sys.executable, "-I", "-S", "-c", PROGRAM, *arguments],
                close_fds=False,  # pass on the caller's descriptors; our own are not inheritable
                preexec_fn=lambda: None,  # avoids glibc's posix_spawn, which leaves two signals ignored for the command
            )
        self._reply()

    def prepare(self, launch: Launch, own_group: bool) -> int:
        """Create the command's process, and return its ID. It executes the command after the first `allow`."""
        self._send((launch, own_group))
        return self._reply()

    def allow(self, lease_ends: float) -> None:
        self._send(("lease", lease_ends))

    def spare(self, daemons: set[int]) -> None:
        self._send(("daemons", daemons))

    def statuses(self) -> Iterator[int]:
        """The command's new wait statuses. Raises OSError if it could not be executed."""
        while self.channel.poll():
            try:
                report = self.channel.recv()
            except (EOFError, ConnectionError):
                self.gone = True
                return
            if isinstance(report, OSError):
                raise report
            yield report

    def dismiss(self) -> None:
        self.process.kill()
        self.process.wait()

    def _send(self, message: object) -> None:
        with contextlib.suppress(ConnectionError):  # the next read reports it
            self.channel.send(message)  # a short message is one write, so threads need no mutex

    def _reply(self) -> int:
        try:
            return int(self.channel.recv())
        except (EOFError, ConnectionError):
            raise OSError(f"the keeper process has died. Check that {sys.executable} can run {__file__}") from None


class _Command:
    """The keeper's child. It waits at a gate until there is a lease, so that it never runs unguarded."""

    def __init__(self, channel: Connection, launch: Launch, own_group: bool) -> None:
        self._channel = channel
        gate, self._gate = os.pipe()
        self.pid = os.fork()
        if not self.pid:
            self._execute(gate, launch)
        if own_group:
            os.setpgid(self.pid, self.pid)
            os.setpgid(0, 0)  # Ctrl-Z stops a group only if it has a parent elsewhere in its session
        else:
            os.setsid()  # and the caller's group must not gain such a parent
        self.processes = Processes(self.pid if own_group else None, self._children)

    def guard(self, grace: float) -> None:
        """Run the command, and stop it once its lease is about to end or the holder is gone."""
        wakeup, lease_ends, started = signals.Wakeup([signal.SIGCHLD]), math.inf, False
        with contextlib.suppress(EOFError, ConnectionError):
            self._channel.send(self.pid)
            while True:
                while self._channel.poll():
                    match self._channel.recv():
                        case "lease", ends:
                            lease_ends = ends
                        case "daemons", daemons:
                            self.processes.daemons = daemons
                if (left := lease_ends - 2 * grace - now()) <= 0:
                    break
                if not started and lease_ends < math.inf:
                    os.write(self._gate, b".")
                    started = True
                wakeup.received()
                for status in self._reap():
                    self._channel.send(status)
                wait([self._channel, wakeup.descriptor], min(left, TICK_SECONDS))
        os.close(self._gate)
        self.processes.stop(lease_ends, grace)

    def _execute(self, gate: int, launch: Launch) -> NoReturn:
        try:
            os.close(self._gate)
            if os.read(gate, 1):
                launch.execute()
        except OSError as error:
            self._channel.send(error)
        finally:
            os._exit(1)

    def _reap(self) -> list[int]:
        """Reap the children that have exited, and return the command's own wait statuses."""
        statuses = []
        with contextlib.suppress(ChildProcessError):
            while (child := os.waitpid(-1, os.WNOHANG | os.WUNTRACED))[0]:
                if child[0] == self.pid:
                    statuses.append(child[1])
        return statuses

    def _children(self) -> set[int]:
        self._reap()
        return children(os.getpid())


def main(descriptor: int, grace: float) -> None:
    os.set_inheritable(descriptor, False)
    channel = Connection(descriptor)
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)  # if the caller ignores it, exit codes are discarded
    adopt_orphans()
    with contextlib.suppress(EOFError, ConnectionError):  # the holder did not get the lock
        channel.send(os.getpid())  # ready
        _Command(channel, *channel.recv()).guard(grace)
