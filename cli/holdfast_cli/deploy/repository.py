"""Read-only access to a restic repository, for a machine that has restic and nothing of Holdfast.

Role recovery links to this file as its module_utils, so it imports only the standard library.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Mapping
from datetime import datetime
from pathlib import Path
from typing import Any

#: restic by itself retries for 15 minutes.
OPEN_SECONDS, READ_SECONDS = 60, 600
#: restic's exit code, from 0.17 on.
NO_REPOSITORY = 10
SFTP = re.compile(r"sftp:(?://)?(?P<user>[^@]+)@(?P<host>[^:/]+)(?::(?P<port>\d+))?")
SSH_CONFIG = """Host repository
  HostName {host}
  Port {port}
  User {user}
  IdentityFile "{directory}/ssh_key"
  IdentitiesOnly yes
  IdentityAgent none
  HostKeyAlias repository
  UserKnownHostsFile "{directory}/known_hosts"
  GlobalKnownHostsFile none
  StrictHostKeyChecking yes
  UpdateHostKeys no
  BatchMode yes
  ConnectTimeout 20
"""
#: What `access` must have besides `repository` and `repository_password`. S3 may also have `ca`, a certificate in PEM format.
CREDENTIALS = {"s3": ("s3_key_id", "s3_secret_key"), "sftp": ("ssh_key", "host_keys")}


class RepositoryError(Exception):
    """The message names the repository and the cause."""


class Unreachable(RepositoryError):
    """restic is missing, or the server is down or refuses the credentials."""


class Empty(RepositoryError):
    """There is no repository, or no snapshot in it."""


class WrongPassword(RepositoryError):
    pass


class Damaged(RepositoryError):
    pass


def seconds(stamp: str) -> float:
    """restic writes up to nine digits of a second."""
    return datetime.fromisoformat(re.sub(r"(\.\d{6})\d*", r"\1", stamp)).timestamp()


class Repository:
    """The repository `name` below access["repository"], which is an s3: or sftp: URL or a local directory. Never takes a lock."""

    def __init__(self, access: Mapping[str, str], name: str) -> None:
        self._access, self.url = access, f"{access['repository'].rstrip('/')}/{name}"

    def snapshots(self, tag: str = "") -> list[dict[str, Any]]:
        """Oldest first, and at least one."""
        self._restic("cat", "config", timeout=OPEN_SECONDS, failure=Unreachable)
        found = json.loads(self._restic("snapshots", "--json", *(["--tag", tag] if tag else [])) or "[]")
        if not found:
            raise Empty(f"{self.url} has no snapshot{f' of {tag}' if tag else ''}")
        return sorted(found, key=lambda snapshot: seconds(snapshot["time"]))

    def read(self, snapshot: str, path: str) -> bytes:
        """A file, or a directory as a tar archive."""
        return self._restic("dump", snapshot, path)

    def check(self, snapshot: str) -> None:
        """Download the whole snapshot, which verifies its checksums."""
        self._restic("dump", snapshot, "/", stdout=subprocess.DEVNULL)

    def _restic(
        self, *arguments: str, timeout: int = READ_SECONDS, failure: type[RepositoryError] = Damaged, stdout: int = subprocess.PIPE
    ) -> bytes:
        if not shutil.which("restic"):
            raise Unreachable("restic is not installed")
        environment = {name: value for name, value in os.environ.items() if not name.startswith(("RESTIC_", "AWS_", "MINIO_"))}
        with tempfile.TemporaryDirectory(prefix="holdfast-restic-") as directory:
            command = ["restic", "--no-lock", "--no-cache", "--repo", self.url, *self._options(Path(directory)), *arguments]
            environment["AWS_SHARED_CREDENTIALS_FILE"] = f"{directory}/s3_credentials"
            try:
                done = subprocess.run(
                    command, env=environment, stdin=subprocess.DEVNULL, stdout=stdout, stderr=subprocess.PIPE, timeout=timeout, cwd="/"
                )
            except subprocess.TimeoutExpired as late:
                raise Unreachable(f"{self.url} did not answer within {timeout} s: {_summary(late.stderr or b'')}") from None
            errors = done.stderr + Path(directory, "ssh.log").read_bytes()
        if done.returncode == NO_REPOSITORY:
            raise Empty(f"there is no repository at {self.url}")
        if b"wrong password" in errors:
            raise WrongPassword(f"the repository password does not open {self.url}")
        # restic skips a snapshot that it cannot load and still succeeds. That snapshot may be the newest.
        if done.returncode != 0 or b"Ignoring" in errors:
            failure = Damaged if b"is damaged" in errors else failure
            raise failure(f"{self.url} {'is damaged' if failure is Damaged else 'cannot be opened'}: {_summary(errors)}")
        return done.stdout or b""

    def _options(self, directory: Path) -> list[str]:
        """Write the credentials into `directory`, so that they appear in no command line."""
        access, kind = self._access, self.url.partition(":")[0]
        if missing := [name for name in CREDENTIALS.get(kind, ()) if not access.get(name)]:
            raise Unreachable(f"{self.url} needs {' and '.join(missing)}")
        files, options = {"password": access["repository_password"], "ssh.log": ""}, ["--password-file", f"{directory}/password"]
        if kind == "s3":
            files["s3_credentials"] = f"[default]\naws_access_key_id={access['s3_key_id']}\naws_secret_access_key={access['s3_secret_key']}"
            files["ca.pem"] = access.get("ca", "")
            options += ["--cacert", f"{directory}/ca.pem"] if files["ca.pem"] else []
        elif server := SFTP.match(self.url):
            files["ssh_config"] = SSH_CONFIG.format(directory=directory, **server.groupdict("22"))
            files["ssh_key"] = access["ssh_key"].strip()
            files["known_hosts"] = "\n".join(f"repository {key}" for key in access["host_keys"].splitlines() if key)
            options += ["--option", f"sftp.command=ssh -F '{directory}/ssh_config' -E '{directory}/ssh.log' repository -s sftp"]
        for name, text in files.items():
            (directory / name).touch(mode=0o600)
            (directory / name).write_text(f"{text}\n")
        return options


def _summary(errors: bytes) -> str:
    lines = [line.strip() for line in errors.decode(errors="replace").splitlines() if line.strip()]
    return " / ".join(lines[-3:])[:600] or "no output"
