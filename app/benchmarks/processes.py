"""Starts and stops the server processes of one system, and reads their CPU time and memory."""

from __future__ import annotations

import ctypes
import os
import re
import subprocess
import time
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path

from load import BenchmarkError

START_SEC = 60.0
_LIBC = ctypes.CDLL(None)


class Processes:
    """The server processes of one system.

    Each process belongs to a component, such as "haproxy". Its output is piped to ``directory``/NAME.log.
    """

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self._servers: dict[str, tuple[str, subprocess.Popen[bytes]]] = {}
        self._loggers: list[subprocess.Popen[bytes]] = []

    def log(self, name: str) -> Path:
        return self._directory / f"{name}.log"

    def start(
        self, component: str, name: str, command: Sequence[str | Path], env: Mapping[str, str] | None = None
    ) -> None:
        # Start each process in its own session, so that Ctrl-C reaches only the benchmark, which then stops them in
        # order.
        with self.log(name).open("wb") as log:
            logger = subprocess.Popen(["/bin/cat"], stdin=subprocess.PIPE, stdout=log, start_new_session=True)
        self._loggers.append(logger)
        assert logger.stdin is not None  # noqa: S101
        with logger.stdin as pipe:
            server = subprocess.Popen(command, stdout=pipe, stderr=pipe, env=env, start_new_session=True)  # noqa: S603
        self._servers[name] = component, server

    def wait_for[T](self, name: str, check: Callable[[], T]) -> T:
        """Poll ``check`` and return its first truthy result.

        Raises BenchmarkError, with the log of process ``name``, if that process exits or START_SEC passes.
        """
        deadline = time.monotonic() + START_SEC
        while not (result := check()):
            if self._servers[name][1].poll() is not None or time.monotonic() > deadline:
                raise BenchmarkError(f"{name} did not become ready:\n{self.log(name).read_text()[-3000:]}")
            time.sleep(0.1)
        return result

    def cpu_seconds(self) -> dict[str, float]:
        """User and system time so far, by component."""
        return self._by_component(_cpu_seconds)

    def memory_mib(self) -> dict[str, float]:
        """Proportional set size, by component."""
        return self._by_component(_memory_mib)

    def stop(self) -> None:
        """Stop the components in reverse order of their start. Afterwards the logs are complete."""
        for component in reversed(dict.fromkeys(component for component, _ in self._servers.values())):
            servers = [server for owner, server in self._servers.values() if owner == component]
            for server in servers:
                # Kill etcd: on SIGTERM, its leader would wait for seconds to hand over to a member that is also
                # stopping.
                server.kill() if component == "etcd" else server.terminate()
            _wait(servers)
        _wait(self._loggers)

    def _by_component(self, read: Callable[[int], float]) -> dict[str, float]:
        sums: dict[str, float] = defaultdict(float)
        for name, (component, server) in self._servers.items():
            if server.poll() is not None:
                raise BenchmarkError(f"{name} has exited:\n{self.log(name).read_text()[-3000:]}")
            sums[component] += sum(map(read, _with_descendants(server.pid)))
        return {**sums, "log pipes": sum(read(logger.pid) for logger in self._loggers)}


def machine_cpu_seconds() -> float:
    """CPU time so far of everything on this machine, including what the hypervisor gave to others."""
    user, nice, system, _idle, _iowait, *interrupts_and_steal = map(int, Path("/proc/stat").read_text().split()[1:9])
    return (user + nice + system + sum(interrupts_and_steal)) / os.sysconf("SC_CLK_TCK")


def _wait(processes: Sequence[subprocess.Popen[bytes]]) -> None:
    for process in processes:
        try:
            process.wait(timeout=30)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()


def _with_descendants(pid: int) -> Iterator[int]:
    yield pid
    for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
        yield from _with_descendants(int(child))


def _cpu_seconds(pid: int) -> float:
    """Read the process's CPU clock. /proc/PID/stat counts in steps of 10 ms, too coarse for an idle process."""
    clock = ctypes.c_int()
    if _LIBC.clock_getcpuclockid(pid, ctypes.byref(clock)):
        raise BenchmarkError(f"process {pid} has exited")
    return time.clock_gettime(clock.value)


def _memory_mib(pid: int) -> float:
    return int(re.findall(r"(?m)^Pss: +(\d+)", Path(f"/proc/{pid}/smaps_rollup").read_text())[0]) / 1024
