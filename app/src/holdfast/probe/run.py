"""`holdfast probe run`: writes to and reads from the targets at a fixed rate, and logs one line per request."""

from __future__ import annotations

import asyncio
import re
import resource
import secrets
import signal
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, TextIO

from .. import __version__
from . import keep_alive
from .client import Client, Url
from .coordination import Coordination
from .ledger import Written
from .options import RunOptions
from .records import FORMAT, Layout, encode, stamp
from .schedule import NORMAL, Schedule, StallWatch, Stream, request_realtime
from .workload import Workload


class Probe:
    """One run. The file ``out`` is written line by line: a kill loses at most the line being written."""

    def __init__(self, options: RunOptions, out: TextIO) -> None:
        self._options, self._out = options, out
        self._timeout = options.access.timeout_sec
        self._layout = Layout(options.prefix, secrets.token_hex(6), Layout.registers_for(options.rate, self._timeout))
        self._requests = self._stalls = 0
        self._reason = "duration"
        kept = [t for t in options.targets if options.keep_alive and options.lost_zone in (None, t.zone)]
        self._keep_alive = [keep_alive.KeepAliveWriter(options, target, self._layout, self) for target in kept]
        self._keep_alive_of = dict(zip(kept, self._keep_alive, strict=True))

    async def run(self) -> dict[str, Any]:
        """Run until the duration ends or a signal arrives, drain requests in flight, and return the ``end`` record."""
        options = self._options
        written: dict[str, dict[str, Written]] = {}
        for target in options.targets:
            written.setdefault(target.mode, {})[target.writer] = Written(self._layout, target.writer)
        workloads = [
            Workload(options, t, self._layout, written[t.mode], self, self._client(t.url)) for t in options.targets
        ]
        self._begin(request_realtime() if options.realtime else NORMAL)
        for workload in workloads:
            workload.client.start()
        for writer in self._keep_alive:
            writer.start()
        watch = StallWatch(self._stalled)
        watch.start()
        schedule = Schedule(self._streams(workloads))
        loop = asyncio.get_running_loop()
        for number in (signal.SIGINT, signal.SIGTERM):
            loop.add_signal_handler(number, self._interrupted, schedule, number)
        loop.add_signal_handler(signal.SIGUSR1, lambda: self._stop_once_served(schedule, time.monotonic()))
        coordination = self._coordination() if options.lock_and_counter else None
        contending = loop.create_task(coordination.run()) if coordination else None
        try:
            await schedule.run()
            for writer in self._keep_alive:
                writer.stop()
            if coordination:
                coordination.stop()
            last = time.monotonic() + self._timeout + 1
            while any(workload.in_flight for workload in workloads) and time.monotonic() < last:
                await asyncio.sleep(0.02)
            if contending:
                await contending
        finally:
            watch.stop()
            for workload in workloads:
                workload.client.close()
        return self._end()

    def _client(self, url: str) -> Client:
        access = self._options.access
        return Client(Url.parse(url), access.token, access.tls, access.lookup(), self._options.handover)

    def _coordination(self) -> Coordination:
        def log(record: dict[str, Any]) -> None:
            self._out.write(encode(record))

        options, prefix = self._options, f"{self._layout.prefix}{self._layout.run}:"
        lost = [self._client(t.url) for t in options.targets if (t.zone, t.mode) == (options.lost_zone, "cp")]
        return Coordination(self._client(options.survivors("cp")[0].url), prefix, self._timeout, log, *lost)

    def _streams(self, workloads: list[Workload]) -> list[Stream]:
        """Build the request streams. To keep the load even, stagger the targets and put reads between writes."""
        options, streams = self._options, []
        first = time.monotonic() + 0.05
        for number, workload in enumerate(workloads):
            share = number / len(workloads)
            paced: list[tuple[float, float, Callable[[float, bool], None]]]
            paced = [(options.rate, 0.0, workload.due_write), (options.read_rate, 0.5, workload.due_read)]
            if writer := self._keep_alive_of.get(options.targets[number]):
                paced.append((min(options.rate, keep_alive.RATE), 0.25, writer.due_write))
            for rate, phase, start in paced:
                if rate > 0:
                    count = max(1, int(options.duration_sec * rate + 0.5)) if options.duration_sec else None
                    streams.append(Stream(first + (share + phase) % 1 / rate, rate, count, start))
        return streams

    def record(self, record: dict[str, Any]) -> None:
        self._requests += 1
        self._out.write(encode(record))

    def _begin(self, scheduling: str) -> None:
        options = self._options
        self._out.write(
            encode(
                {
                    "type": "run",
                    "format": FORMAT,
                    "version": __version__,
                    "run": self._layout.run,
                    "start": stamp(time.time()),
                    "m0": time.monotonic(),
                    "prefix": options.prefix,
                    "registers": self._layout.registers,
                    "rate": options.rate,
                    "read_rate": options.read_rate,
                    "duration": options.duration_sec,
                    "timeout": self._timeout,
                    "value_bytes": options.value_bytes,
                    "lost_zone": options.lost_zone,
                    "scheduling": scheduling,
                    "cpu_seconds": _cpu_seconds(),
                    "targets": [t.as_json() for t in (*options.targets, *(w.target for w in self._keep_alive))],
                }
            )
        )

    def _end(self) -> dict[str, Any]:
        end = {
            "type": "end",
            "reason": self._reason,
            "end": stamp(time.time()),
            "m1": time.monotonic(),
            "requests": self._requests,
            "stalls": self._stalls,
            "cpu_seconds": _cpu_seconds(),
            "max_rss_kib": _peak_rss_kib(),
        }
        self._out.write(encode(end))
        return end

    def _stalled(self, started: float, ended: float, jump: float) -> None:
        self._stalls += 1
        wall = time.time()
        self._out.write(
            encode(
                {
                    "type": "stall",
                    "start": stamp(wall - (ended - started) - max(jump, 0.0)),
                    "end": stamp(wall),
                    "m0": started,
                    "m1": ended,
                    "seconds": round(ended - started, 4),
                    "clock_jump": round(jump, 4) if abs(jump) > 0.001 else None,
                }
            )
        )

    def _stop_once_served(self, schedule: Schedule, since: float) -> None:
        """Stop the run once each keep-alive client has had a new write acknowledged, or when the grace period ends."""
        served = all(writer.served_at >= since for writer in self._keep_alive)
        if served or time.monotonic() >= since + keep_alive.GRACE_TIMEOUTS * self._timeout:
            self._interrupted(schedule, signal.SIGUSR1)
        else:
            asyncio.get_running_loop().call_later(0.05, self._stop_once_served, schedule, since)

    def _interrupted(self, schedule: Schedule, number: int) -> None:
        self._reason = signal.Signals(number).name
        schedule.stop()


def _cpu_seconds() -> float:
    """User plus system CPU time of this process."""
    used = resource.getrusage(resource.RUSAGE_SELF)
    return round(used.ru_utime + used.ru_stime, 3)


def _peak_rss_kib() -> int | None:
    """Peak RSS in KiB, or None if unavailable. getrusage would report the parent's peak if that was larger."""
    try:
        status = Path("/proc/self/status").read_text(encoding="ascii")
    except OSError:
        return None
    found = re.search(r"^VmHWM:\s+(\d+) kB$", status, re.M)
    return int(found[1]) if found else None
