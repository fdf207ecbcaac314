"""Compares long polls with polling, using ``holdfast_client``: lock handover, notification and idle CPU."""

from __future__ import annotations

import asyncio
import os
import random
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from statistics import median

from idle_waiters import idle_cores
from load import BenchmarkError
from tables import Table
from targets import KEYS, ROOT, TOKEN, VALUE, System

sys.path.append(str(ROOT / "client/src"))
from holdfast_client import Client, Entry, HoldfastError

LOCKS, WATCHERS, IDLE_WAITERS = 20, 100, 800
#: A polling client's interval for a key, and its longest pause for a lock, as against a service without long polls.
KEY_POLL_SEC, LOCK_POLL_SEC = 1.0, 15.0

#: Figure -> its value with polling, and with long polls.
WaitingRound = dict[str, tuple[float, float]]
Follow = Callable[[str, float], Iterator[Entry | None]]


def measure_waiting(system: System, seconds: float) -> WaitingRound:
    """Start the system, measure it and stop it. All durations are multiples of ``seconds``."""
    try:
        port = system.start()["cp read"].port
        connect = partial(Client, f"https://127.0.0.1:{port}", TOKEN, system.ca)
        with connect() as client:
            versions = {key: client.put(key, VALUE) for key in KEYS[WATCHERS : WATCHERS + IDLE_WAITERS]}
            polling = _figures(client, partial(_poll, connect), LOCK_POLL_SEC, seconds)
            waiting = _figures(client, partial(_watch, connect), None, seconds)
        for figures, interval in ((polling, KEY_POLL_SEC), (waiting, None)):
            cores = asyncio.run(idle_cores(system, port, versions, interval, 6 * seconds))
            figures[f"CPU for {IDLE_WAITERS} idle waiters (ms/s)"] = 1000 * cores
    except HoldfastError as error:
        raise BenchmarkError(f"a request failed: {error!r}") from error
    finally:
        system.processes.stop()
    if '"status":5' in system.processes.log("edge").read_text().partition('"method":"PUT"')[2]:
        raise BenchmarkError("the edge logged a 5xx, which the client's retries hid")
    return {name: (polling[name], waiting[name]) for name in polling}


def report_waiting(rounds: list[WaitingRound]) -> Table:
    rows = []
    for name in rounds[0]:
        polling, waiting = map(median, zip(*(each[name] for each in rounds), strict=True))
        rows.append([name, f"{polling:.0f}", f"{waiting:.0f}", f"{waiting / polling:.3f}"])
    return Table(["figure", "polling", "long polls", "ratio"], rows, "waiting")


def _figures(client: Client, follow: Follow, poll: float | None, seconds: float) -> dict[str, float]:
    print("  polling" if poll else "  long polls", file=sys.stderr)
    with ThreadPoolExecutor(WATCHERS) as pool:
        holds = [seconds * (13 + 5 * number / LOCKS) for number in range(LOCKS)]
        handovers = list(pool.map(partial(_handover, client, poll), KEYS, holds))
        delays = [2 * KEY_POLL_SEC + 3 * seconds * number / WATCHERS for number in range(WATCHERS)]
        notifications = list(pool.map(partial(_notification, client, follow), KEYS, delays))
    return {
        "lock handover, median (ms)": 1000 * median(handovers),
        "lock handover, worst (ms)": 1000 * max(handovers),
        "write to notification, median (ms)": 1000 * median(notifications),
        "write to notification, worst (ms)": 1000 * max(notifications),
    }


def _watch(connect: Callable[[], Client], key: str, seconds: float) -> Iterator[Entry | None]:
    with connect() as client:
        yield from client.watch(key, seconds)


def _poll(connect: Callable[[], Client], key: str, seconds: float) -> Iterator[Entry | None]:
    """Read a key at a fixed interval, with a random phase."""
    until, phase = time.monotonic() + seconds, random.uniform(0, KEY_POLL_SEC)  # noqa: S311
    with connect() as client:
        while time.monotonic() < until:
            yield client.get(key)
            time.sleep((phase - time.monotonic()) % KEY_POLL_SEC)


def _handover(client: Client, poll: float | None, key: str, hold: float) -> float:
    """Seconds from the start of a release until a client that has waited for ``hold`` seconds has the lock."""
    lock = client.lock(f"lock-{key}", ttl=hold + 60, poll=poll)

    def succeed() -> float:
        with lock:
            return time.monotonic()

    with ThreadPoolExecutor(1) as pool:
        with lock:
            acquired = pool.submit(succeed)
            time.sleep(hold)
            released = time.monotonic()
        return acquired.result() - released


def _notification(client: Client, follow: Follow, key: str, delay: float) -> float:
    """Seconds from the start of a write until a client that has followed the key for ``delay`` seconds has it."""
    value = os.urandom(len(VALUE))

    def notice() -> float:
        if not any(entry and entry.value == value for entry in follow(key, delay + 30)):
            raise BenchmarkError(f"a write to {key} was not noticed")
        return time.monotonic()

    with ThreadPoolExecutor(1) as pool:
        noticed = pool.submit(notice)
        time.sleep(delay)
        written = time.monotonic()
        client.put(key, value)
        return noticed.result() - written
