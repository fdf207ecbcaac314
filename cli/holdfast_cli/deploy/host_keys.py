"""SSH keys of hosts that nobody has spoken to yet: fetched, shown, and kept once somebody has said yes."""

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
from .ssh import LOOK_SECONDS, Way


@dataclass(frozen=True)
class Key:
    """A host's key. ``line`` is for the file of known hosts, under the name by which ssh looks for it."""

    host: str
    line: str
    file: Path

    @property
    def shown(self) -> tuple[str, str]:
        """Its kind and fingerprint, as ssh-keygen -l has them."""
        _, kind, blob = self.line.split()[:3]
        return kind, f"SHA256:{base64.b64encode(hashlib.sha256(base64.b64decode(blob)).digest()).decode().rstrip('=')}"


def fetch(ways: Sequence[Way]) -> list[Key | None]:
    """None where a host gives none."""
    with concurrent.futures.ThreadPoolExecutor(max_workers=32) as pool:
        return list(pool.map(_fetch, ways))


def _fetch(way: Way) -> Key | None:
    """By ssh itself, and not ssh-keyscan: so it goes the way that Ansible goes, through jump hosts too. Nobody logs in."""
    with tempfile.TemporaryDirectory() as place:
        draft = Path(place, "known")
        options = ["StrictHostKeyChecking=accept-new", f"UserKnownHostsFile={draft}", "GlobalKnownHostsFile=/dev/null", "HashKnownHosts=no"]
        command = [*way.ssh(*options, "PreferredAuthentications=none"), way.address, "true"]
        with contextlib.suppress(subprocess.TimeoutExpired):
            subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, timeout=LOOK_SECONDS, start_new_session=True)
        line = draft.read_text().strip() if draft.exists() else ""
    return Key(way.name, line, _file(way)) if line else None


def _file(way: Way) -> Path:
    """Where ssh looks for that host's key, by the user's own configuration too."""
    return Path(ssh_failures.settings(way.ssh(), way.address)["userknownhostsfile"][0].split()[0]).expanduser()


def keep(keys: Sequence[Key]) -> None:
    """Add them to the files where ssh looks."""
    for key in keys:
        key.file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        key.file.touch(mode=0o600)
        before = key.file.read_text()
        with key.file.open("a") as file:
            file.write(("" if not before or before.endswith("\n") else "\n") + key.line + "\n")
