"""The hosts on which a run holds the runbook lock.

Role `evidence` takes it; this commits and releases it outside the plays.
"""

from collections.abc import Callable, Iterable
from typing import NamedTuple

from .cleanup import ModuleFailures

MODULE = "runbook_lock"
StartModule = Callable[[list[str], bool, str, dict[str, str]], Callable[[], ModuleFailures]]


class LockFile(NamedTuple):
    become: bool
    path: str


class Locks:
    def __init__(self, run: str, start_module: StartModule) -> None:
        self._run, self._start_module = run, start_module
        self.held: dict[str, LockFile] = {}
        #: The hosts on which the lock pauses automatic failover only briefly, because the run has changed nothing yet.
        self.provisional: set[str] = set()

    def commit(self) -> dict[str, str]:
        """Pause automatic failover for the rest of the run. Returns the hosts that refuse, each with its reason.

        An unreachable host does not count: the runbook's own plays decide whether they can do without it.
        """
        hosts, self.provisional = self.provisional.intersection(self.held), set()
        return {host: message for host, message in self._set("renewed", hosts).items() if message}

    def lost(self) -> list[str]:
        """Renew the lock. Returns the hosts that answer that it is no longer this run's."""
        return [host for host, message in self._set("renewed", self.held).items() if "has lost the lock" in message]

    def release(self) -> None:
        """Afterwards, `held` has only the hosts on which that failed."""
        self.held = {host: self.held[host] for host in self._set("free", self.held)}

    def _set(self, state: str, hosts: Iterable[str]) -> ModuleFailures:
        files = {host: self.held[host] for host in hosts}
        failures: ModuleFailures = {}
        for file in sorted(set(files.values())):
            alike = [host for host in files if files[host] == file]
            failures |= self._start_module(
                alike, file.become, MODULE, {"state": state, "path": file.path, "run": self._run}
            )()
        return failures
