"""Read-only access to a restic repository, from a machine that has restic but not Holdfast.

Role recovery runs this on a host, so it imports only the standard library.
"""

from __future__ import annotations

import contextlib
import json
import os
import re
import shutil
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator, Mapping
from datetime import datetime
from pathlib import Path
from typing import Any

#: How long restic may go without downloading anything. By itself it retries for 15 minutes.
OPEN_SECONDS, STALL_SECONDS = 60, 300
#: restic's connection limit, raised from its default of 5. Three days of one node's backups are 3,700 small files to
#: read, each costing up to four round trips.
CONCURRENT_REQUESTS = 64
#: Limits concurrent restic processes, because sshd starts to drop connections when ten are still logging in.
PROCESSES = threading.Semaphore(8)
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
  ServerAliveInterval 15
"""
#: The keys that the `access` mapping needs for each backend, besides `repository` and `repository_password`. S3 may
#: also have `ca`, a certificate in PEM format.
CREDENTIALS = {"s3": ("s3_key_id", "s3_secret_key"), "sftp": ("ssh_key", "host_keys")}


class RepositoryError(Exception):
    """A repository could not be read.

    The message names the repository and quotes restic. `fix` may contain the placeholders {repository},
    {repository_password}, {login} and {identity}.
    """

    summary, fix = "cannot be read", "resolve that error, then run the same command again"


class NotInstalled(RepositoryError):
    fix = "install it on this machine; restic must be 0.14 or later"


class NoSpace(RepositoryError):
    summary, fix = (
        "cannot be downloaded",
        "free some space in this machine's temporary directory, or set TMPDIR to another",
    )


class Unreachable(RepositoryError):
    summary, fix = "is unreachable", "check the server, the network, and the address in {repository}"


class UnknownServer(RepositoryError):
    summary, fix = (
        "failed the identity check",
        "compare {identity} with the server's, and check the address in {repository}",
    )


class AccessDenied(RepositoryError):
    summary, fix = "denied access", "check {login}, and their permissions on the server"


class Empty(RepositoryError):
    summary, fix = "is not a repository", "check the path in {repository}"


class WrongPassword(RepositoryError):
    summary, fix = (
        "has another password",
        "check {repository_password}: it is mistyped, was changed, or belongs to another deployment",
    )


class Damaged(RepositoryError):
    summary, fix = "is damaged", "restore the repository from the bucket's old versions or the server's snapshots"


#: Patterns that classify a failure by the output of restic and ssh, because restic exits with 1 for most failures. The
#: first match wins: errors further down are often consequences of those above.
SYMPTOMS: dict[type[RepositoryError], str] = {
    NotInstalled: r"executable file not found|unsupported repository version",
    NoSpace: r"no space left|quota exceeded",
    UnknownServer: r"host key verification failed|x509:|cannot parse root certificate",
    AccessDenied: r"load key|permission denied|access denied|access key id|request signature",
    Unreachable: (
        r"connection (refused|reset|closed|lost)|timed out|timeout\b|could not resolve|dial tcp|ssh command exited|"
        r"broken pipe"
    ),
    WrongPassword: r"wrong password",
    Empty: r"repository does not exist|unable to open config file.*(does not exist|no such file)",
    Damaged: (
        r"is damaged|ciphertext verification|invalid data|does not match|too short|not found in|does not exist|"
        r"no such file"
    ),
}


def seconds(stamp: str) -> float:
    """Convert a restic timestamp, which has up to nine decimal places, to Unix time."""
    return datetime.fromisoformat(re.sub(r"(\.\d{6})\d*", r"\1", stamp)).timestamp()


@contextlib.contextmanager
def opened(access: Mapping[str, str], name: str) -> Iterator[Repository]:
    """Open the repository `name` below access["repository"], which is an s3: or sftp: URL or a local directory.

    Raises RepositoryError.
    """
    with tempfile.TemporaryDirectory(prefix="holdfast-restic-") as directory:
        repository = Repository(access, name, Path(directory))
        repository.run("cat", "config", timeout=OPEN_SECONDS)
        yield repository


class Repository:
    """A read-only restic client, which never locks the repository and may be shared by threads.

    restic's cache and all downloads are kept in `directory`.
    """

    def __init__(self, access: Mapping[str, str], name: str, directory: Path) -> None:
        self._access, self.url, self.directory = access, f"{access['repository'].rstrip('/')}/{name}", directory

    def snapshots(self) -> list[dict[str, Any]]:
        """Return the snapshots, oldest first. Raises Empty if there are none."""
        if not (found := json.loads(self.run("snapshots", "--json") or "[]")):
            raise Empty(f"{self.url} has no snapshot")
        return sorted(found, key=lambda snapshot: seconds(snapshot["time"]))

    def run(self, *arguments: str, timeout: float | None = None) -> bytes:
        """Run restic and return its output.

        Stop restic if nothing in `self.directory` has changed for `timeout` seconds.
        """
        if not shutil.which("restic"):
            raise NotInstalled("restic is not installed")
        timeout = timeout or STALL_SECONDS
        environment = {
            name: value for name, value in os.environ.items() if not name.startswith(("RESTIC_", "AWS_", "MINIO_"))
        }
        with PROCESSES, tempfile.TemporaryDirectory(prefix="holdfast-restic-") as private:
            command = [
                "restic",
                "--no-lock",
                "--cache-dir",
                f"{self.directory}/cache",
                "--repo",
                self.url,
                *self._options(Path(private)),
            ]
            environment["AWS_SHARED_CREDENTIALS_FILE"] = f"{private}/s3_credentials"
            with subprocess.Popen(
                [*command, *arguments],
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.PIPE,
                cwd="/",
            ) as process:
                output, stderr = self._wait(process, timeout)
            errors = (Path(private, "ssh.log").read_bytes() + stderr).decode(errors="replace")
        if output is None:
            raise self._failure(f"{errors}\nnothing arrived for {timeout:g} s", Unreachable)
        # restic skips a snapshot that it cannot load and still succeeds. That snapshot may be the newest.
        if process.returncode != 0 or re.search("Ignoring|could not load snapshot", errors):
            raise self._failure(f"{errors}\nrestic exited with {process.returncode}", RepositoryError)
        return output

    def _wait(self, process: subprocess.Popen[bytes], timeout: float) -> tuple[bytes | None, bytes]:
        """Wait for restic, and return (stdout, stderr). stdout is None if restic stalled."""
        left = timeout
        try:
            while True:
                try:
                    return process.communicate(timeout=left)
                except subprocess.TimeoutExpired as late:
                    if (left := _last_change(self.directory) + timeout - time.time()) <= 0:
                        return None, late.stderr or b""
        finally:
            process.kill()

    def _failure(self, errors: str, otherwise: type[RepositoryError]) -> RepositoryError:
        lines = list(dict.fromkeys(line.strip() for line in errors.splitlines() if line.strip()))
        for kind, symptom in SYMPTOMS.items():
            if matching := [line for line in lines if re.search(symptom, line, re.IGNORECASE)]:
                return kind(f"{self.url} {kind.summary}: {' / '.join(matching[:2])[:600]}")
        return otherwise(f"{self.url} {otherwise.summary}: {' / '.join(lines[-5:])[-600:]}")

    def _options(self, directory: Path) -> list[str]:
        """Return restic's options.

        The credentials are written to files in `directory`, so that they appear in no command line.
        """
        access, kind = self._access, self.url.partition(":")[0]
        if missing := [name for name in CREDENTIALS.get(kind, ()) if not access.get(name)]:
            raise AccessDenied(f"{self.url} needs {' and '.join(missing)}")
        files, options = (
            {"password": access["repository_password"], "ssh.log": ""},
            ["--password-file", f"{directory}/password"],
        )
        options += [f"--option={backend}.connections={CONCURRENT_REQUESTS}" for backend in CREDENTIALS]
        if kind == "s3":
            files["s3_credentials"] = (
                f"[default]\naws_access_key_id={access['s3_key_id']}\naws_secret_access_key={access['s3_secret_key']}"
            )
            files["ca.pem"] = access.get("ca", "")
            options += ["--cacert", f"{directory}/ca.pem"] if files["ca.pem"] else []
        elif server := SFTP.match(self.url):
            files["ssh_config"] = SSH_CONFIG.format(directory=directory, **server.groupdict("22"))
            files["ssh_key"] = access["ssh_key"].strip()
            files["known_hosts"] = "\n".join(f"repository {key}" for key in access["host_keys"].splitlines() if key)
            options += [
                "--option",
                f"sftp.command=ssh -F '{directory}/ssh_config' -E '{directory}/ssh.log' repository -s sftp",
            ]
        for name, text in files.items():
            (directory / name).touch(mode=0o600)
            (directory / name).write_text(f"{text}\n")
        return options


def _last_change(directory: Path) -> float:
    newest = 0.0
    for parent, _, names in os.walk(directory):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                newest = max(newest, os.lstat(f"{parent}/{name}").st_ctime)
    return newest
