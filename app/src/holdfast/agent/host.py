"""What the agent reads and changes on its own host: the runbook lock, and the replication role of the host's nodes."""

from __future__ import annotations

import os
import re
import shutil
import time
from pathlib import Path

from ..nodes.command import Failed
from ..nodes.links import Links
from ..region.auto import LOCK_STALE_SEC, read_lock
from ..region.lease import Step
from ..region.serving import RegionRefused
from ..settings import HostSettings


class Host:
    """Access to this host's nodes, and to the files that the Ansible roles `evidence` and `redis_node` manage."""

    def __init__(self, settings: HostSettings, timeout_sec: float) -> None:
        self._directory, self._timeout = settings.host_directory, timeout_sec
        self.links = Links({n: settings.nodes[n] for n in settings.local_nodes}, settings.redis, timeout_sec)

    def lock(self) -> tuple[str, bool]:
        """Return why the runbook lock pauses failover ('' if it does not), and whether a drill holds it."""
        try:
            file, now = self._directory / "runbook.lock", time.time()
            if now - file.stat().st_mtime > LOCK_STALE_SEC:  # every heartbeat rewrites it, so a damaged one expires too
                return "", False
            return read_lock(file.read_text(), now)
        except FileNotFoundError:
            return "", False
        except (OSError, ValueError) as error:
            return f"cannot read the runbook lock: {error}", False

    def unwritable(self) -> str:
        """Return why the agent cannot write a local node's role files, or '' if it can write them all."""
        for directory in self._directories():
            if not (os.access(directory, os.W_OK) and os.access(directory / "replication.conf", os.R_OK)):
                return f"the agent cannot write the role of {directory.name}. Run playbooks/site.yml"
            if not shutil.disk_usage(directory).free:
                return f"the agent cannot write the role of {directory.name}. Free disk space for /etc/holdfast there"
        return ""

    def perform(self, step: Step) -> None:
        """Save the local nodes' role as primary, or detach them from their primaries. Raises RegionRefused."""
        if step is Step.SAVE_ROLE:
            try:
                for directory in self._directories():
                    configuration = directory / "replication.conf"
                    text = re.sub(r"(?m)^replicaof .*\n", "", configuration.read_text())
                    _replace(directory / "role", "primary\n", 0o644)
                    _replace(configuration, text.replace("(replica)", "(primary)", 1), 0o400)
            except OSError as error:
                raise RegionRefused(f"cannot save the nodes' role: {error}") from None
            return
        outcomes = self.links.plain([(n, ("REPLICAOF", "NO", "ONE")) for n in self.links], self._timeout).wait()
        for node, outcome in zip(self.links, outcomes, strict=True):
            if isinstance(outcome, Failed):
                raise RegionRefused(f"cannot detach {node}: {outcome.reason}")

    def _directories(self) -> list[Path]:
        return [self._directory / "redis" / node for node in self.links]


def _replace(path: Path, text: str, mode: int) -> None:
    """Replace a file atomically and durably."""
    if not path.exists() or path.read_text() != text:
        new = path.with_name(f".{path.name}.new")
        new.unlink(missing_ok=True)
        with os.fdopen(os.open(new, os.O_WRONLY | os.O_CREAT, mode), "w") as file:
            file.write(text)
            file.flush()
            os.fsync(file.fileno())
        new.replace(path)
    directory = os.open(path.parent, os.O_RDONLY)
    try:
        os.fsync(directory)
    finally:
        os.close(directory)
