"""Fetches unknown SSH host keys, and saves those that the operator accepts."""

import base64
import concurrent.futures
import contextlib
import hashlib
import subprocess
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from . import ssh_failures
from .ssh import COMMAND_TIMEOUT_SECONDS, Way


@dataclass(frozen=True)
class Key:
    """A host key: its known_hosts `line`, under the name that ssh looks up, and the `file` to add it to."""

    host: str
    line: str
    file: Path

    @property
    def fingerprint(self) -> tuple[str, str]:
        """The key type and SHA-256 fingerprint, for comparison with `ssh-keygen -l`."""
        _, kind, blob = self.line.split()[:3]
        return kind, f"SHA256:{base64.b64encode(hashlib.sha256(base64.b64decode(blob)).digest()).decode().rstrip('=')}"


def fetch(connections: Sequence[Way]) -> list[Key | None]:
    """Fetch the hosts' keys in parallel; None for a host that returns no key."""
    with concurrent.futures.ThreadPoolExecutor(max_workers=32) as pool:
        return list(pool.map(_fetch, connections))


def _fetch(connection: Way) -> Key | None:
    """Fetch a key without logging in. Unlike ssh-keyscan, ssh takes the same route as Ansible, including jump hosts."""
    with tempfile.TemporaryDirectory() as directory:
        known_hosts = Path(directory, "known")
        options = [
            "StrictHostKeyChecking=accept-new",
            f"UserKnownHostsFile={known_hosts}",
            "GlobalKnownHostsFile=/dev/null",
            "HashKnownHosts=no",
        ]
        command = [*connection.ssh(*options, "PreferredAuthentications=none"), connection.address, "true"]
        with contextlib.suppress(subprocess.TimeoutExpired):
            subprocess.run(
                command,
                stdin=subprocess.DEVNULL,
                capture_output=True,
                timeout=COMMAND_TIMEOUT_SECONDS,
                start_new_session=True,
            )
        line = known_hosts.read_text().strip() if known_hosts.exists() else ""
    return Key(connection.name, line, _known_hosts_file(connection)) if line else None


def _known_hosts_file(connection: Way) -> Path:
    """The known_hosts file that ssh uses for this host, given the user's SSH configuration."""
    return Path(
        ssh_failures.settings(connection.ssh(), connection.address)["userknownhostsfile"][0].split()[0]
    ).expanduser()


def save(keys: Sequence[Key]) -> None:
    """Append the keys to their known_hosts files."""
    for key in keys:
        key.file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        key.file.touch(mode=0o600)
        before = key.file.read_text()
        with key.file.open("a") as file:
            file.write(("" if not before or before.endswith("\n") else "\n") + key.line + "\n")
