"""A `docker` stub for the restore tests. Its containers are local processes: Redis, and this checkout's `holdfast`."""

import os
import re
import signal
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path

from tests.support import ROOT
from tests.support.containers import CLUSTER_LOGIN, LIST_RUNNING, redis_cli
from tests.support.programs import succeeded
from tests.support.service.cluster import Node, program
from tests.support.stubs import Answer, Call, Exec, Reply, Rules, Stub
from tests.support.waiting import wait_for

IMAGE = "holdfast@sha256:0"
NOT_RUNNING = Reply(stderr="the container is not running", code=1)


class Previews:
    """The temporary Redis containers that load a backup for a preview."""

    def __init__(self) -> None:
        self.servers: dict[str, subprocess.Popen[bytes]] = {}
        self.node_limit_bytes = 0
        self.rules: Rules = {
            "inspect *.HostConfig.Memory* db_g?": lambda _: f"{IMAGE} {self.node_limit_bytes}",
            "run --detach *--name=restored_*": self._run,
            "exec restored_* redis-cli -s *": lambda call: Exec(call.args[2:]),
            "inspect *.State.ExitCode* restored_*": self._state,
            "logs * restored_*": "",
            "stop * restored_*": lambda call: self.stop(call.args[-1]),
            "rm --force restored_*": "",
        }

    def _run(self, call: Call) -> str:
        server = subprocess.Popen(["redis-server", *call.after(IMAGE)])
        self.servers[re.search(r"--name=(\S+)", call.line)[1]] = server

        def ask(command: str) -> str:
            client = ["redis-cli", "-s", call.after("--unixsocket")[0], command]
            return subprocess.run(client, capture_output=True, text=True).stdout

        wait_for("the preview loads or exits", lambda: server.poll() is not None or "PONG" in ask("ping"))
        # Like the kernel, kill a server that has outgrown --memory.
        used, limit = re.search(r"used_memory:(\d+)", ask("info")), re.search(r"--memory=(\d+)b", call.line)
        if used and limit and int(used[1]) > int(limit[1]):
            server.kill()
            server.wait()
        return ""

    def _state(self, call: Call) -> str:
        code = self.servers[call.args[-1]].poll()
        return "running 0" if code is None else f"exited {128 - code if code < 0 else code}"

    def stop(self, name: str) -> str:
        if server := self.servers.get(name):
            server.terminate()
            server.wait()
        return ""


class NodeContainer:
    """A node of the test cluster, run as a daemon on the directory `data`, and its backup container."""

    def __init__(self, place: Path, node: Node, data: Path, entrypoint: bool) -> None:
        self.node = node
        config, self.pid_file, self.log = (place / f"{node.name}.{suffix}" for suffix in ("conf", "pid", "log"))
        lines = (node.directory / "redis.conf").read_text().splitlines()
        lines = [line for line in lines if not line.startswith(("dir ", "daemonize"))]
        lines += [f"dir {data}", "daemonize yes", f"pidfile {self.pid_file}", f"logfile {self.log}"]
        config.write_text("\n".join(lines) + "\n")
        self.command = ["redis-server", str(config)]
        if entrypoint:
            script = (ROOT / "roles/redis_node/files/image/redis-node").read_text()
            script = script.replace("/data", str(data)).replace("sleep 2", "true")
            self.command = ["sh", "-c", script.replace("/etc/redis/redis.conf", str(config))]
        self.rules: Rules = {
            f"start {node.name}": self._start,
            f"stop {node.name}": self._stop,
            f"exec {node.name} redis-cli *": self._redis_cli,
            f"inspect *.State.Status* {node.name}": lambda _: "running" if self._running() else "exited",
            f"inspect *.State.Status* backup_{node.name}": "running",
            f"ps * status=restarting * name=^{node.name}$": lambda _: "" if self._running() else node.name,
            f"logs * {node.name}": lambda _: self.log.read_text(),
        }

    def _running(self) -> bool:
        try:  # a killed node leaves its pid file behind, and the pid may have been reused
            return b"redis-server" in Path("/proc", self.pid_file.read_text().strip(), "cmdline").read_bytes()
        except OSError:
            return False

    def _start(self, _: Call) -> str:
        """Like Docker, succeed even if the entrypoint then refuses the data."""
        if not self._running():
            with self.log.open("a") as log:
                env = os.environ | {"REDIS_NODE_ID": self.node.name}
                if subprocess.run(self.command, env=env, stdout=log, stderr=log).returncode == 0:
                    wait_for("the node writes its pid file", self.pid_file.exists, logs=[self.log])
        return ""

    def _stop(self, _: Call) -> str:
        if self._running():
            os.kill(int(self.pid_file.read_text()), signal.SIGTERM)
            wait_for("the node stops", lambda: not self._running(), logs=[self.log])
        return ""

    def _redis_cli(self, call: Call) -> Answer:
        return redis_cli(self.node.port, *CLUSTER_LOGIN)(call) if self._running() else NOT_RUNNING


class Engine(Stub):
    """Docker with `nodes`, whose data is below `data`. With `entrypoint`, they start through their image's checks."""

    def __init__(
        self,
        place: Path,
        nodes: Sequence[Node],
        data: Path,
        settings: dict[str, str],
        entrypoint: bool = False,
    ) -> None:
        self.settings, self._holdfast = settings | {"PYTHONPATH": str(ROOT / "app/src")}, program(None)
        rules = {
            LIST_RUNNING: " ".join(["app_cp_2", *(f"backup_{node.name}" for node in nodes)]),  # app_cp_1 is down
            "ps --quiet": "",
            "inspect *.State.StartedAt*": lambda _: f"/app_cp_1 then\n/{nodes[0].name} {time.time()}",
            "inspect *.State.Status*": Reply(stderr="no such container", code=1),
            "exec app_cp_? holdfast *": self.holdfast,
            "exec backup_db_g? holdfast *": self.holdfast,
            f"run --rm * {IMAGE} *": self.holdfast,
        }
        super().__init__(place / "docker", rules)
        self.add(Previews().rules)
        for node in nodes:
            self.add(NodeContainer(place, node, data / node.name, entrypoint).rules)

    def holdfast(self, call: Call, launcher: Sequence[object] = (), **settings: str) -> Exec:
        """Run the call's `holdfast` command, optionally with another launcher or other settings."""
        variables = [f"{name}={value}" for name, value in (self.settings | settings).items()]
        arguments = call.after(IMAGE if call.args[0] == "run" else "holdfast")
        return Exec(["env", "--ignore-environment", "--chdir=/", *variables, *(launcher or self._holdfast), *arguments])

    def __call__(self, *arguments: str) -> str:
        return succeeded(subprocess.run([self.path, *arguments], capture_output=True, text=True)).stdout
