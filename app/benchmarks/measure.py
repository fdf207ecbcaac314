"""One round of the benchmark: start a system, measure it idle and under each load, stop it."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Collection, Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass, field, replace

from contention import Contention, contend
from load import CONNECTIONS, BenchmarkError, Client, Operation, Result
from processes import machine_cpu_seconds
from targets import TOKEN, System

LOW_RATE = 200
#: For --rtt runs: how many clients contend for one key, and the requests per second of the uncontended load.
CONTENDERS, DISTANT_RATE = 32, 100
#: A pause after each load, so that the replication and log writes it caused are not charged to the next one.
SETTLE_SEC = 0.3


@dataclass(frozen=True)
class Load:
    """The timings and CPU cost of one load run.

    ``cpu_ms``: CPU time per request above idle, by component. ``client_cpu_ms``: that of the load generator.
    """

    result: Result
    cpu_ms: dict[str, float]
    client_cpu_ms: float


@dataclass
class Round:
    """The measurements of one system in one round.

    ``idle_cores`` and ``memory_mib`` are keyed by component. ``low``, ``peak`` and ``half`` are keyed by operation, and
    hold the runs at LOW_RATE, at the peak rate and at half the peak rate.

    ``other_cores``: what the rest of the machine used while the system was idle.
    """

    other_cores: float = 0.0
    idle_cores: dict[str, float] = field(default_factory=dict)
    memory_mib: dict[str, float] = field(default_factory=dict)
    low: dict[str, Load] = field(default_factory=dict)
    peak: dict[str, Load] = field(default_factory=dict)
    half: dict[str, Load] = field(default_factory=dict)


def measure(system: System, only: Collection[str], seconds: float) -> Round:
    """Measure the operations of the modes in ``only``.

    Each load run lasts ``seconds``. The idle system is measured for twice as long.
    """
    measured, sent = Round(), Counter[str]()

    def load(name: str, client: Client, rate: float | None) -> Load:
        before, client_before, start = system.processes.cpu_seconds(), time.process_time(), time.monotonic()
        result = client.run(seconds=seconds, rate=rate)
        client_cpu = time.process_time() - client_before
        time.sleep(SETTLE_SEC)
        after, elapsed, count = system.processes.cpu_seconds(), time.monotonic() - start, len(result.latencies)
        sent[name] += count
        above_idle = {part: after[part] - before[part] - measured.idle_cores[part] * elapsed for part in after}
        return Load(result, {part: cpu / count * 1000 for part, cpu in above_idle.items()}, client_cpu / count * 1000)

    try:
        operations = {name: operation for name, operation in system.start().items() if name.split()[0] in only}
        for name, operation in operations.items():  # warms up, and writes every key before it is read
            with _client(system, name, operation) as client:
                sent[name] += len(client.run(count=len(operation.requests)).latencies)
        time.sleep(SETTLE_SEC)
        before, machine_before, start = system.processes.cpu_seconds(), machine_cpu_seconds(), time.monotonic()
        time.sleep(2 * seconds)
        after, elapsed = system.processes.cpu_seconds(), time.monotonic() - start
        measured.idle_cores = {part: (after[part] - before[part]) / elapsed for part in after}
        measured.other_cores = (machine_cpu_seconds() - machine_before) / elapsed - sum(measured.idle_cores.values())
        for name, operation in operations.items():
            with _client(system, name, operation) as client:
                measured.low[name] = load(name, client, LOW_RATE)
                measured.peak[name] = load(name, client, None)
                measured.half[name] = load(name, client, measured.peak[name].result.rate / 2)
        measured.memory_mib = system.processes.memory_mib()
    finally:
        system.processes.stop()
    system.verify(sent)
    return measured


@dataclass(frozen=True)
class DistantRound:
    """The measurements of one round with added latency between zones.

    ``uncontended`` is keyed by operation: write, read or cas. ``one`` and ``many`` are the counter runs with one writer
    and with CONTENDERS writers.
    """

    round_trip_ms: float
    uncontended: dict[str, Result]
    one: Contention
    many: Contention


def measure_distant(system: System, seconds: float) -> DistantRound:
    """Measure CP mode or etcd across three zones. Each run on the shared counter lasts 3 * ``seconds``."""
    uncontended, sent, counters = {}, Counter[str](), []
    try:
        operations = {name.split()[1]: one for name, one in system.start().items() if not name.startswith("ap ")}
        if "cas" not in operations:
            raise BenchmarkError("that checkout has no conditional writes: use a later one, or omit --rtt")
        for name, operation in operations.items():
            few = replace(operation, requests=operation.requests[: 2 * CONNECTIONS])
            with _client(system, name, few) as client:
                client.run(count=len(few.requests))
                # Use a fixed rate: clients that wait for each response would synchronize with the server's batches.
                uncontended[name] = client.run(seconds=seconds, rate=DISTANT_RATE)
            sent[name] = len(few.requests) + len(uncontended[name].latencies)
        for count in (1, CONTENDERS):
            reader, *writers = (system.counter(operations["cas"].port, system.ca, TOKEN) for _ in range(count + 1))
            counters.append(contend(reader, writers, f"counter-{count}", 3 * seconds))
            sent["cas"] += counters[-1].updates
    finally:
        system.processes.stop()
    system.verify(sent)
    return DistantRound(system.round_trip_ms, uncontended, *counters)


@contextmanager
def _client(system: System, name: str, operation: Operation) -> Iterator[Client]:
    try:
        with closing(Client(operation, system.ca)) as client:
            yield client
    except (BenchmarkError, OSError) as error:
        raise BenchmarkError(f"{name}: {error}") from error
