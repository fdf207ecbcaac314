"""Simulated hosts for testing roles pki and acme.

Each has its own root directory, loopback address and adjustable clock.

The roles and their programs are the real ones with other paths. There is no systemd or Docker, so tests start the
daemons themselves.
"""

import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import yaml
from cryptography import x509

from tests.support import ROOT
from tests.support.edge_config import haproxy_config, on_loopback
from tests.support.local_servers import free_port, listens
from tests.support.plays import run_play
from tests.support.programs import succeeded, write_program
from tests.support.role_rendering import render
from tests.support.stubs import Call, Exec, Stub
from tests.support.waiting import wait_for

DAY = 86400
PASSPHRASE = "a passphrase for one test"
HOST_PATH = r"/(?:etc/(?:holdfast|systemd|docker|restic-rest-server)|var/lib|usr/local/lib)\b"
SHIFTED_CLOCK = (
    "import time\ntime.time = lambda real=time.time: "
    "real() + float(open(__file__.split('/usr/')[0] + '/clock').read())\n"
)
OWN_ADDRESS = '((__import__("os").environ["ADDRESS"], '


def stub_system_task(task: dict) -> dict:
    """Make a systemd or apt task print its arguments instead of running."""
    for module in task.keys() & {"ansible.builtin.systemd_service", "host_units", "host_packages"}:
        task["ansible.builtin.debug"] = {"msg": task.pop(module)}
    return task


def relocated(source: Path) -> str:
    text = source.read_text()
    if text.startswith("#!/usr/bin/python3"):
        text = text.replace("/usr/bin/python3", sys.executable).replace("import time\n", SHIFTED_CLOCK)
        text = re.sub(r'\(\s*\(\s*"",', OWN_ADDRESS, text)
        return re.sub(rf'Path\(\s*"(?={HOST_PATH})/', 'Path(__file__).parents[4].joinpath("', text)
    if text.startswith("#!/bin/sh"):
        return re.sub(f"(?={HOST_PATH})", "${0%/usr/*}", text)
    if source.name == "config.j2":
        return re.sub(f"(?={HOST_PATH})", "{{ root }}", text)
    if source.parent.name == "tasks":
        return re.sub(
            f"(?={HOST_PATH})",
            "{{ root }}",
            json.dumps(json.loads(json.dumps(yaml.safe_load(text)), object_hook=stub_system_task)),
        )
    return text


class Host:
    def __init__(self, fleet: "Fleet", name: str, address: str) -> None:
        self.fleet, self.name, self.address, self.root = fleet, name, address, fleet.place / name
        self.tls, self.store = self.root / "etc/holdfast/tls", self.root / "var/lib/holdfast-certificates"
        for directory in ("bin", "etc/systemd/system", "var/lib/prometheus/node-exporter"):
            (self.root / directory).mkdir(parents=True, exist_ok=True)
        rules = {  # each container is a local process with a pid file; none may be restarted
            "ps --quiet --filter name=^*$": self._container_id,
            "inspect --format {{.State.Pid}} *": lambda call: (self.root / f"{call.args[-1]}.pid").read_text(),
            "exec db_g1 redis-cli *": self._redis_cli,
        }
        Stub(self.root / "bin/docker", rules)
        self.systemctl = Stub(self.root / "bin/systemctl", {"try-restart *": ""})
        self.env = os.environ | {"PATH": f"{self.root}/bin:{os.environ['PATH']}", "ADDRESS": address}
        self.set_clock(0)

    def _container_id(self, call: Call) -> str:
        name = call.args[-1].removeprefix("name=^").removesuffix("$")
        return name if (self.root / f"{name}.pid").exists() else ""

    def _redis_cli(self, call: Call) -> Exec:
        arguments = [word.replace("/etc/redis/tls", f"{self.tls}/redis_node") for word in call.after("redis-cli")]
        return Exec([self.root / "bin/redis-cli", *arguments])

    def set_clock(self, days: float) -> None:
        (self.root / "clock").write_text(str(days * DAY))

    def run(self, program: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [self.root / "usr/local/lib/holdfast" / program, *arguments], env=self.env, capture_output=True, text=True
        )

    def renew(self) -> set[str]:
        """Run the renewal job once. Returns the problems that its metrics report."""
        done = self.run("holdfast-certificates-renew")
        problems = set(re.findall(r'reason="(\w+)"', self.metrics())) if done.returncode in (0, 3) else None
        assert problems is not None and bool(problems) == bool(done.returncode) == bool(done.stderr), done.stderr
        return problems

    def metrics(self) -> str:
        return (self.root / "var/lib/prometheus/node-exporter/holdfast_certificates.prom").read_text()

    def certificate(self, service: str = "edge") -> x509.Certificate:
        return x509.load_pem_x509_certificate((self.tls / service / "tls.crt").read_bytes())

    def start(self, name: str, *command: str | Path, port: int, address: str = "127.0.0.1") -> subprocess.Popen[bytes]:
        log = self.root / f"{name}.log"
        with log.open("w") as output:
            process = subprocess.Popen(command, env=self.env, stdout=output, stderr=output)
        self.fleet.running.callback(process.wait)
        self.fleet.running.callback(process.terminate)
        (self.root / f"{name}.pid").write_text(str(process.pid))
        wait_for(
            "the daemon listens or exits", lambda: listens(port, address) or process.poll() is not None, logs=[log]
        )
        assert process.poll() is None, log.read_text()
        return process

    def distribute(self) -> subprocess.Popen[bytes]:
        program = self.root / "usr/local/lib/holdfast/holdfast-certificates-serve"
        return self.start("distributor", program, str(self.fleet.port), port=self.fleet.port, address=self.address)

    def start_edge(self, **variables: object) -> int:
        """Start HAProxy with the edge's configuration and no app instances, and return its port."""
        directory = self.root / "etc/holdfast/edge"
        (directory / "public").mkdir(parents=True, exist_ok=True)
        (directory / "tls").symlink_to(self.tls / "edge")
        variables = {"edge_replicas": 0, "inventory_hostname": self.name} | variables
        certificates = render("edge", "certificates.list", **variables)
        (directory / "certificates.list").write_text(certificates.replace("/etc/haproxy", str(directory)))
        config, ports = on_loopback(
            haproxy_config(**variables).replace("127.0.0.11:53", "127.0.0.1:1"), directory, {}, free_port
        )
        # HAProxy limits socket paths to 97 characters
        config = config.replace(f"{directory}/admin.sock", f"{self.root}/sock")
        (directory / "haproxy.cfg").write_text(config)
        # HAProxy reloads by executing argv[0], so argv[0] must be the wrapper script.
        wrapper = re.sub(
            r"(--library-path \S+)( --argv0 \S+)?", r'\1 --argv0 "$0"', (ROOT / ".venv/bin/haproxy").read_text()
        )
        write_program(self.root / "bin/haproxy", wrapper)
        self.start("edge", self.root / "bin/haproxy", "-W", "-db", "-f", directory / "haproxy.cfg", port=ports[5001])
        return ports[5001]

    def start_node(self, *options: str) -> int:
        port, tls = free_port(), self.tls / "redis_node"
        (self.root / "etc/holdfast/redis/db_g1").mkdir(parents=True, exist_ok=True)
        client = (ROOT / "roles/redis_node/files/image/redis-cli").read_text().replace("/etc/redis/tls", str(tls))
        write_program(
            self.root / "bin/redis-cli", client.replace("/usr/bin/redis-cli", f"/usr/bin/redis-cli -p {port}")
        )
        settings = (
            f"--port 0 --bind 127.0.0.1 --tls-port {port} --tls-replication yes --repl-diskless-sync-delay 0 --dir "
            f"{self.root}"
        )
        files = f"--tls-cert-file {tls}/tls.crt --tls-key-file {tls}/tls.key --tls-ca-cert-file {tls}/ca.pem"
        self.start("db_g1", "redis-server", *settings.split(), *files.split(), *options, port=port)
        return port

    def redis(self, *command: str) -> str:
        """Run a Redis command over a new mutual TLS connection."""
        done = subprocess.run([self.root / "bin/redis-cli", *command], capture_output=True, text=True)
        return (done.stdout + done.stderr).strip()


class Fleet:
    """Three simulated hosts that all distribute certificates, as in the smallest deployment."""

    def __init__(self, place: Path, copy_of: "Fleet | None" = None) -> None:
        self.place, self.port, self.running = place, copy_of.port if copy_of else free_port(), contextlib.ExitStack()
        if copy_of:
            shutil.copytree(copy_of.place, place, symlinks=True, dirs_exist_ok=True)
        self.hosts = [Host(self, name, f"127.0.3.{number}") for number, name in enumerate(("a1", "b1", "c1"), 1)]

    def play(self, *entries: str, limit: str = "all", check: bool = False, **variables: object) -> str:
        """Run role entry points such as `pki/main`, and return the output."""
        for source in (
            path
            for role in ("_common", "pki", "acme")
            for path in (ROOT / "roles" / role).glob("*/*")
            if path.is_file()
        ):
            copy = self.place / source.relative_to(ROOT)
            copy.parent.mkdir(parents=True, exist_ok=True)
            if source.suffix != ".py":
                copy.write_text(relocated(source))
            elif not copy.exists():
                copy.symlink_to(source)
        given = {
            "pki_ca_file": f"{self.place}/ca.pem",
            "pki_ca_key_file": f"{self.place}/ca.key",
            "pki_ca_passphrase": PASSPHRASE,
            "pki_subject_alternative_names": ["DNS:{{ inventory_hostname }}", "IP:127.0.0.1"],
            "pki_certificates": [{"name": "edge", "owner": 0}],
            "pki_distributors": [{"name": host.name, "address": host.address} for host in self.hosts],
            "pki_hosts": [host.name for host in self.hosts],
            "pki_port": self.port,
            "preflight_passed": True,
        }
        tasks = [
            {
                "ansible.builtin.import_role": {"name": role, "tasks_from": entry},
                "run_once": entry in ("ca", "ca_stage", "key"),
            }
            for role, entry in (name.split("/") for name in entries)
        ]
        hosts = {host.name: {"root": str(host.root)} for host in self.hosts}
        options = ["--limit", limit, *["--check"] * check]
        done = run_play(
            self.place,
            {"tasks": tasks},
            *options,
            hosts=hosts,
            variables=given | variables,
            ANSIBLE_STRATEGY="mitogen_linear",
        )
        return succeeded(done).stdout
