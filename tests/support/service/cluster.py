"""Starts and stops real redis-server and holdfast processes for the integration tests, on free loopback ports."""

from __future__ import annotations

import hashlib
import http.client
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
import urllib.parse
from abc import ABC, abstractmethod
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Self

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

from tests.support import ROOT
from tests.support.live_logs import complete_lines
from tests.support.loaded_python import Started, python
from tests.support.local_servers import free_port
from tests.support.releases import LAST_RELEASE, export
from tests.support.waiting import wait_for

SRC = ROOT / "app/src"
PASSWORD = "a-long-enough-node-password"
SECRET_KEY = "0123456789abcdef0123456789abcdef"
TOKENS = {
    "reader": "reader-token-000001",
    "writer": "writer-token-000001",
    "boss": "boss-token-00000001",
    "slow": "slow-token-00000001",
}
ACL_PAGE = ROOT / "docs/settings.md"


def service_acl() -> str:
    """The ACL rules of the user `service`, taken from the manual so that what is documented is what is tested."""
    text = ACL_PAGE.read_text(encoding="utf-8")
    match = re.search(r"^user service on .*?\n```", text, re.M | re.S)
    assert match, "docs/settings.md must contain the ACL of the user `service`"
    return " ".join(match[0].removesuffix("```").replace("\\\n", " ").split())


@dataclass
class Tls:
    ca: Path
    cert: Path
    key: Path


#: Python's arguments to run `holdfast`. Pass them as ``launch`` to get a fresh interpreter instead of the preloaded
#: one, as tests that measure the process must.
USUAL = ("-m", "holdfast")


def release_options(directory: Path, release: str = LAST_RELEASE) -> dict[str, Any]:
    """Export a release to ``directory``, and return the options with which ``Cluster.run`` starts it."""
    source = export(release, directory, "app/src") / "app/src"
    # Earlier releases need this constant. Their images' Python has it, but conda-forge's does not.
    (source / "sitecustomize.py").write_text("import socket\n\nsocket.TCP_NOTSENT_LOWAT = 25\n")
    return {"launch": USUAL, "PYTHONPATH": str(source)}


def loaded() -> str:
    """A Python executable with the commands preloaded, for fast startup."""
    commands = (f"{package}.command" for package in ("backup", "compare", "region", "repair"))
    parts = ("cli", "replicate", "region.compare_command", "repair.bootstrap", *commands)
    return python(*(f"holdfast.{part}" for part in parts), path=str(SRC))


def loaded_server() -> str:
    """Like ``loaded``, for `serve`. The metrics are not preloaded, because importing them creates their state."""
    parts = "cli server.worker server.master nodes.start_check region.serving ap.sessions"
    names = (*(f"holdfast.{part}" for part in parts.split()), "flask", "limits", "gunicorn.workers.ggevent")
    return python(*names, path=str(SRC))


def program(launch: tuple[str, ...] | None) -> list[str]:
    """The command line for `holdfast`. ``launch`` holds Python's arguments; None selects the preloaded interpreter."""
    return [sys.executable, *launch] if launch else [loaded(), *USUAL]


class Node:
    """One redis-server process, configured like a deployed node in the settings that affect the tests."""

    def __init__(self, name: str, directory: Path, tls: Tls | None = None) -> None:
        self.name, self.directory, self.tls = name, directory, tls
        self.port = free_port()
        self.process: subprocess.Popen[bytes] | None = None
        self.extra: list[str] = []  # extra redis.conf lines, applied at the next start
        directory.mkdir(parents=True, exist_ok=True)

    def start(self, wait: bool = True, default: str = "user default off resetpass ~* &* +@all") -> None:
        acl = self.directory / "users.acl"
        digest = hashlib.sha256(PASSWORD.encode()).hexdigest()
        acl.write_text(
            f"{default}\n{service_acl().replace('<sha256>', digest)}\nuser tester on >{PASSWORD} ~* &* +@all\n"
        )
        (self.directory / "data").mkdir(exist_ok=True)
        config = [
            f"aclfile {acl}",
            f"dir {self.directory / 'data'}",
            "bind 127.0.0.1",
            "daemonize no",
            "save ''",
            "appendonly yes",
            "appendfsync always",
            "aof-load-truncated no",
            "maxmemory-policy noeviction",
            "hash-max-listpack-value 2048",
        ]
        if self.tls:
            config += [
                "port 0",
                f"tls-port {self.port}",
                f"tls-cert-file {self.tls.cert}",
                f"tls-key-file {self.tls.key}",
                f"tls-ca-cert-file {self.tls.ca}",
                "tls-auth-clients yes",
            ]
        else:
            config += [f"port {self.port}"]
        config += self.extra
        path = self.directory / "redis.conf"
        path.write_text("\n".join(config).replace("save ''", 'save ""') + "\n")
        log = (self.directory / "redis.log").open("ab")
        # Inherit Python's ignored SIGXFSZ, so that a file size limit causes a write error instead of killing Redis.
        command = ["redis-server", str(path)]
        self.process = subprocess.Popen(command, stdout=log, stderr=log, restore_signals=False)
        if wait:
            self.wait()

    def wait(self) -> None:
        wait_for(f"{self.name} answers", self._pings)

    def _pings(self) -> bool:
        try:
            return bool(self.client().ping())
        except redis.RedisError:
            return False

    def client(self) -> redis.Redis:
        options: dict[str, Any] = {}
        if self.tls:
            options = {
                "ssl": True,
                "ssl_ca_certs": str(self.tls.ca),
                "ssl_certfile": str(self.tls.cert),
                "ssl_keyfile": str(self.tls.key),
            }
        return redis.Redis(
            "127.0.0.1",
            self.port,
            username="tester",
            password=PASSWORD,
            socket_timeout=10,
            retry=Retry(NoBackoff(), 0),
            protocol=2,
            driver_info=None,  # redis-py's version lookup is slower than most commands
            **options,
        )

    def signal(self, number: int) -> None:
        assert self.process is not None
        os.kill(self.process.pid, number)

    def kill(self) -> None:
        if self.process is not None and self.process.poll() is None:
            self.process.send_signal(signal.SIGCONT)
            self.process.kill()
            self.process.wait()

    def wipe(self) -> None:
        shutil.rmtree(self.directory / "data")


@dataclass
class Reply:
    status: int
    headers: Mapping[str, str]
    body: bytes
    seconds: float

    @property
    def json(self) -> Any:
        return json.loads(self.body)

    @property
    def code(self) -> str | None:
        return self.json.get("error", {}).get("code")


class App:
    """One `holdfast serve` or `holdfast replicate` process."""

    def __init__(self, command: str, env: dict[str, str], log: Path, launch: tuple[str, ...] | None = None) -> None:
        self.port = int(env["LISTEN"].rpartition(":")[2])
        self.log = log
        self.process: subprocess.Popen[bytes] | Started
        with log.open("ab") as out:
            if launch:
                self.process = subprocess.Popen([sys.executable, *launch, command], env=env, stdout=out, stderr=out)
            else:
                ready = loaded_server() if command == "serve" else loaded()
                self.process = Started(ready, [*USUAL, command], env, out.fileno())
        try:
            wait_for(f"{command} is live", self._live)
        except AssertionError:
            self.stop()
            raise

    def _live(self) -> bool:
        assert self.process.poll() is None, self.log.read_text()
        try:
            return self.request("GET", "/health/live", token=None).status == 200
        except OSError:
            return False

    def request(
        self,
        method: str,
        path: str,
        body: bytes | None = None,
        token: str | None = "boss",
        headers: dict[str, str] | None = None,
    ) -> Reply:
        send = dict(headers or {})
        if token is not None:
            send["Authorization"] = f"Bearer {TOKENS.get(token, token)}"
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=30)
        try:
            started = time.monotonic()
            connection.request(method, path, body=body, headers=send)
            response = connection.getresponse()
            content = response.read()
            return Reply(response.status, response.headers, content, time.monotonic() - started)
        finally:
            connection.close()

    def write(self, key: str, value: str, **options: Any) -> Reply:
        return self.request("POST", f"/write/{quote(key)}", value.encode(), **options)

    def read(self, key: str, **options: Any) -> Reply:
        return self.request("GET", f"/read/{quote(key)}", **options)

    def delete(self, key: str, **options: Any) -> Reply:
        return self.request("DELETE", f"/write/{quote(key)}", **options)

    def kv(self, method: str, key: str, body: bytes | None = None, query: str = "", **options: Any) -> Reply:
        return self.request(method, f"/v1/kv/{quote(key)}{query}", body, **options)

    def ready(self) -> bool:
        return self.request("GET", "/health", token=None).status == 200

    def metric(self, name: str) -> float:
        text = self.request("GET", "/metrics", token=None).body.decode()
        for line in text.splitlines():
            if line.startswith(name + " "):
                return float(line.rpartition(" ")[2])
        raise AssertionError(f"no series {name}")

    def entries(self) -> list[dict[str, Any]]:
        return [json.loads(line) for line in complete_lines(self.log) if line.startswith("{")]

    def stop(self) -> None:
        if self.process.poll() is None:
            self.process.terminate()
            try:
                self.process.wait(timeout=30)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()


#: A long timeout for commands that poll only once, so that a busy machine does not make a node look down.
COMMAND_TIMEOUT_SEC = "5"


def quote(text: str) -> str:
    return urllib.parse.quote(text, safe="")


class Servers(ABC):
    """A context manager that starts servers, and stops them even if only some have started."""

    @abstractmethod
    def start(self) -> None: ...

    @abstractmethod
    def stop(self) -> None: ...

    def __enter__(self) -> Self:
        try:
            self.start()
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()


class Cluster(Servers):
    """Three bootstrapped Redis nodes, and the holdfast processes that a test starts against them."""

    def __init__(self, root: Path, tls: Tls | None = None) -> None:
        self.root, self.tls = root, tls
        self.nodes = {f"db_g{i}": Node(f"db_g{i}", root / f"db_g{i}", tls) for i in (1, 2, 3)}
        self.apps: list[App] = []
        secrets = root / "secrets"
        secrets.mkdir()
        (secrets / "secret_key").write_text(SECRET_KEY + "\n")
        (secrets / "redis_password").write_text(PASSWORD + "\n")
        roles = {"reader": "read", "writer": "write", "boss": "admin", "slow": "write"}
        rates = {"boss": "unlimited", "slow": "3 per day"}
        (secrets / "api_tokens").write_text(
            json.dumps(
                [
                    {
                        "name": n,
                        "role": r,
                        "sha256": hashlib.sha256(TOKENS[n].encode()).hexdigest(),
                        **({"rate_limit": rates[n]} if n in rates else {}),
                    }
                    for n, r in roles.items()
                ]
            )
        )
        self.secrets = secrets

    def start(self) -> None:
        for node in self.nodes.values():
            node.start(wait=False)
        for node in self.nodes.values():
            node.wait()
        code, report = self.bootstrap()
        assert code == 0, report

    def stop(self) -> None:
        for app in self.apps:
            if app.process.poll() is None:
                app.process.terminate()
        for app in self.apps:
            app.stop()
        for node in self.nodes.values():
            node.kill()

    def env(self, mode: str, local: str = "db_g1", **extra: str) -> dict[str, str]:
        env = {
            "PATH": os.environ["PATH"],
            "PYTHONPATH": str(SRC),
            "APP_MODE": mode,
            "LISTEN": f"127.0.0.1:{free_port()}",
            "REGION": "lab",
            "ZONE": local.replace("db_g", "zone"),
            "LOCAL_NODE": local,
            "NODES": ",".join(f"{n}=127.0.0.1:{node.port}" for n, node in self.nodes.items()),
            "SECRETS_DIR": str(self.secrets),
            "REDIS_TLS": "on" if self.tls else "off",
            "DRAIN_SEC": "0",
            "CIRCUIT_BREAKER_PROBE_SEC": "0.3",
        }
        if self.tls:
            env |= {
                "REDIS_TLS_CA_FILE": str(self.tls.ca),
                "REDIS_TLS_CERT_FILE": str(self.tls.cert),
                "REDIS_TLS_KEY_FILE": str(self.tls.key),
            }
        return env | extra

    def run(
        self,
        command: str,
        mode: str = "cp",
        local: str = "db_g1",
        launch: tuple[str, ...] | None = None,
        **extra: str,
    ) -> App:
        """Start a process. ``launch``: Python's arguments, or None for the preloaded interpreter."""
        number = len(self.apps)
        app = App(command, self.env(mode, local, **extra), self.root / f"app{number}-{command}-{mode}.log", launch)
        self.apps.append(app)
        return app

    def bootstrap(self, *arguments: str, **extra: str) -> tuple[int, dict[str, Any]]:
        done = subprocess.run(
            [loaded(), *USUAL, "bootstrap", *arguments],
            env=self.env("cp", **{"NETWORK_TIMEOUT_SEC": COMMAND_TIMEOUT_SEC, **extra}),
            capture_output=True,
            text=True,
            timeout=60,
        )
        return done.returncode, json.loads(done.stdout) if done.stdout else {"error": done.stderr}
