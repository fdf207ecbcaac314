"""Real local SFTP and S3 servers for backup repositories, with credentials for each host."""

import abc
import contextlib
import os
import pwd
import secrets
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.support import ROOT
from tests.support.delay_proxy import NetworkPath, Proxies
from tests.support.local_servers import NEW_CERTIFICATE, free_port, listens, openssl
from tests.support.missing_programs import require
from tests.support.waiting import wait_for

UNPACKED = ROOT / ".venv/debian/openssh-server"
RCLONE = ROOT / ".venv/rclone/bin/rclone"
#: A standard Debian user without a shell, as on an SFTP-only server.
USER = "backup"


def new_key(path: Path) -> str:
    """Generate an SSH key, and return the public key in .pub format."""
    path.unlink(missing_ok=True)
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "a try", "-f", path], check=True)
    return path.with_name(f"{path.name}.pub").read_text().strip()


class Server(abc.ABC):
    """A server with a directory of repositories, a list of authorized clients and a replaceable identity."""

    #: restic's error messages for an unknown server identity, and for rejected credentials.
    identity_error = refused = ""
    url = ca = ""
    #: The file of authorized clients, and its content when there are none.
    known: Path
    nobody = ""
    #: Whether restic fails immediately instead of retrying for 15 minutes.
    fails_fast = False

    def __init__(self, address: str) -> None:
        self.address = address
        self.place, self.port = Path(tempfile.mkdtemp(prefix="holdfast-server-")), free_port()
        self.repositories = self.place / "files/bucket/holdfast"
        self.repositories.mkdir(parents=True)
        self._process: subprocess.Popen[bytes] | None = None

    def _run(self, command: list[str], **identity: Any) -> None:
        with (self.place / "log").open("a") as log:
            self._process = subprocess.Popen(command, stdout=log, stderr=log, cwd="/", **identity)
        wait_for(
            "the server listens or exits",
            lambda: self._process.poll() is not None or listens(self.port, self.address),
            logs=[self.place / "log"],
        )
        assert self._process.poll() is None, (self.place / "log").read_text()

    def stop(self) -> None:
        if self._process:
            self._process.send_signal(signal.SIGTERM)
            self._process.wait(60)
            self._process = None

    @contextlib.contextmanager
    def changed(self, *files: Path) -> Iterator[None]:
        """Stop the server. When the block ends, restore these files and restart it."""
        for path in files:
            shutil.copy(path, f"{path}.kept")
        self.stop()
        try:
            yield
        finally:
            self.stop()
            for path in files:
                os.replace(f"{path}.kept", path)
            self.start()

    @contextlib.contextmanager
    def access_revoked(self) -> Iterator[None]:
        with self.changed(self.known):
            self.known.write_text(self.nobody)
            self.start()
            yield

    @contextlib.contextmanager
    def proxied(self, port: int = 0) -> Iterator[NetworkPath]:
        """Run a delay proxy in front of this server. Clients connect to `url_through` it."""
        proxies = Proxies()
        try:
            yield proxies.path(self.port, self.address, port)
        finally:
            proxies.stop()

    def url_through(self, link: NetworkPath) -> str:
        return self.url.replace(f":{self.port}/", f":{link.port}/")

    @abc.abstractmethod
    def start(self) -> None: ...


class Sshd(Server):
    """Debian's sshd, for SFTP only. It runs as user `backup`, so it can neither chroot nor read root's files."""

    identity_error, refused, fails_fast = "Host key verification failed", "Permission denied", True

    def __init__(self, address: str) -> None:
        super().__init__(address)
        self.key, self.known = self.place / "host_key", self.place / "authorized_keys"
        self.public = new_key(self.key)
        self.known.write_text(self.nobody)
        lines = [
            f"Port {self.port}",
            f"ListenAddress {address}",
            f"HostKey {self.key}",
            f"AuthorizedKeysFile {self.known}",
        ]
        lines += ["StrictModes no", "PidFile none", "PasswordAuthentication no", "KbdInteractiveAuthentication no"]
        lines += ["Subsystem sftp internal-sftp", "ForceCommand internal-sftp"]
        # Copied because that user may have no access to the checkout, for example in a private home directory.
        self.programs = shutil.copytree(UNPACKED / "usr", self.place / "usr", ignore=shutil.ignore_patterns("share"))
        libexec = self.programs / "lib/openssh"  # newer OpenSSH releases split sshd into several programs
        parts = {"SshdSessionPath": libexec / "sshd-session", "SshdAuthPath": libexec / "sshd-auth"}
        lines += [f"{name} {path}" for name, path in parts.items() if path.exists()]
        (self.place / "sshd_config").write_text("\n".join(lines) + "\n")
        self.url = f"sftp://{USER}@{address}:{self.port}/{self.repositories}"

    def authorize(self, place: Path) -> dict[str, Any]:
        """Authorize a new host, with its key in `place`, and return its backup_access."""
        with self.known.open("a") as known:
            known.write(new_key(place / "key") + "\n")
        return {"ssh_key": (place / "key").read_text(), "host_keys": [self.public]}

    def own_files(self) -> None:
        """Give the server the files that a test has written as root."""
        for path in [self.place, *self.place.rglob("*")]:
            with contextlib.suppress(FileNotFoundError):  # a client that is still connected may remove its lock
                shutil.chown(path, USER, pwd.getpwnam(USER).pw_gid)

    def start(self) -> None:
        self.own_files()
        owner = pwd.getpwnam(USER)
        command = [str(self.programs / "sbin/sshd"), "-D", "-e", "-f", str(self.place / "sshd_config")]
        self._run(command, user=owner.pw_uid, group=owner.pw_gid, extra_groups=[])

    @contextlib.contextmanager
    def identity_replaced(self) -> Iterator[None]:
        with self.changed(self.key):
            new_key(self.key)
            self.start()
            yield


class S3(Server):
    """rclone's S3 server over TLS.

    A bucket is a directory. It checks request signatures, but has no bucket policies.
    """

    identity_error, refused = "certificate signed by unknown authority", "Access Key Id you provided does not exist"
    nobody = "nobody,nothing\n"

    def __init__(self, address: str) -> None:
        super().__init__(address)
        self.certificate, self.key, self.known = self.place / "tls.crt", self.place / "tls.key", self.place / "keys"
        self.ca = str(self.place / "ca.pem")
        self._certify()
        shutil.copy(self.certificate, self.ca)
        self.known.write_text(self.nobody)
        self.url = f"s3:https://{address}:{self.port}/bucket/holdfast"

    def _certify(self) -> None:
        names = ["-subj", f"/CN={self.address}", "-addext", f"subjectAltName=IP:{self.address}"]
        openssl(self.place, "req", *NEW_CERTIFICATE, *names, "-keyout", str(self.key), "-out", str(self.certificate))

    def authorize(self, _place: Path) -> dict[str, Any]:
        made = {"s3_key_id": secrets.token_hex(8), "s3_secret_key": secrets.token_hex(20)}
        with self.known.open("a") as known:
            known.write(",".join(made.values()) + "\n")
        self.stop()
        self.start()
        return made

    def start(self) -> None:
        if not os.path.exists(RCLONE) and not shutil.which("micromamba"):
            pytest.skip("the S3 server is not installed; put micromamba on PATH, and run sudo bin/test")
        require(RCLONE)
        command = [str(RCLONE), "serve", "s3", "--addr", f"{self.address}:{self.port}", "--config", "/dev/null"]
        command += ["--cert", str(self.certificate), "--key", str(self.key)]
        for pair in self.known.read_text().split():
            command += ["--auth-key", pair]
        self._run([*command, str(self.place / "files")])

    @contextlib.contextmanager
    def identity_replaced(self) -> Iterator[None]:
        with self.changed(self.key, self.certificate):
            self._certify()
            self.start()
            yield


KINDS: dict[str, type[Sshd] | type[S3]] = {"sftp": Sshd, "s3": S3}


@contextlib.contextmanager
def served(kind: str, address: str = "127.0.0.1") -> Iterator[Sshd | S3]:
    server = KINDS[kind](address)
    try:
        server.start()
        yield server
    finally:
        server.stop()
        shutil.rmtree(server.place, ignore_errors=True)
