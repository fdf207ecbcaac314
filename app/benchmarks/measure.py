"""One round of the benchmark: start the systems, measure them idle and under each load, stop them."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass, field, replace
from statistics import median

from contention import Contention, contend
from load import CONNECTIONS, BenchmarkError, Client, Operation, Result
from processes import machine_cpu_seconds
from targets import TOKEN, System

OPERATIONS = ("write", "read", "cas")
LOW_RATE = 200
#: For --rtt runs: how many clients contend for one key, and the requests per second of the uncontended load.
CONTENDERS, DISTANT_RATE = 32, 100
#: Peak loads per operation and round, and the longest duration of each. The machine's speed drifts within seconds, so
#: many short loads compare systems better than a few long ones.
TURNS, TURN_SEC = 10, 0.5
#: A pause after each load, so that the log writes and AP replication it caused are not charged to the next one.
SETTLE_SEC, AP_SETTLE_SEC = 0.05, 0.3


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
    hold the runs at LOW_RATE, at the peak rate (one per turn) and at half the peak rate.

    ``other_cores``: what the rest of the machine used while the systems were idle.
    """

    other_cores: float = 0.0
    idle_cores: dict[str, float] = field(default_factory=dict)
    memory_mib: dict[str, float] = field(default_factory=dict)
    low: dict[str, Load] = field(default_factory=dict)
    peak: dict[str, list[Load]] = field(default_factory=dict)
    half: dict[str, Load] = field(default_factory=dict)


@dataclass
class _Series:
    """One operation of one running system. ``sent`` counts its requests."""

    label: str
    name: str
    system: System
    operation: Operation
    measured: Round
    sent: int = 0

    def load(self, client: Client, seconds: float, rate: float | None = None) -> Load:
        processes, idle_cores = self.system.processes, self.measured.idle_cores
        with blaming(f"{self.label}: {self.name}"):
            before, client_before, start = processes.cpu_seconds(), time.process_time(), time.monotonic()
            result = client.run(seconds=seconds, rate=rate)
            client_cpu = time.process_time() - client_before
            time.sleep(AP_SETTLE_SEC if self.name.startswith("ap ") else SETTLE_SEC)
            after, elapsed, count = processes.cpu_seconds(), time.monotonic() - start, len(result.latencies)
        self.sent += count
        above_idle = {part: after[part] - before[part] - idle_cores[part] * elapsed for part in after}
        return Load(result, {part: cpu / count * 1000 for part, cpu in above_idle.items()}, client_cpu / count * 1000)


def measure(systems: Mapping[str, System], only: Collection[str], seconds: float, turns: int) -> dict[str, Round]:
    """Measure the operations of the modes in ``only``. All systems run, but only one is under load at a time.

    Each load at a fixed rate lasts ``seconds``. The idle systems are measured for twice as long.
    """
    rounds, series = {label: Round() for label in systems}, list[_Series]()
    with ExitStack() as running:
        for label, system in systems.items():
            running.callback(system.processes.stop)
            with blaming(label):
                operations = {name: one for name, one in system.start().items() if name.split()[0] in only}
                for name, operation in operations.items():  # warms up, and writes every key before it is read
                    with _client(system, name, operation) as client:
                        client.run(count=len(operation.requests))
                    series.append(_Series(label, name, system, operation, rounds[label], len(operation.requests)))
        _measure_idle(systems, rounds, 2 * seconds)
        for kind in OPERATIONS:
            _measure_peaks([one for one in series if one.name.endswith(kind)], min(seconds, TURN_SEC), turns)
        for one in series:
            peak = median(load.result.rate for load in one.measured.peak[one.name])
            with closing(Client(one.operation, one.system.ca)) as client:
                one.measured.low[one.name] = one.load(client, seconds, LOW_RATE)
                one.measured.half[one.name] = one.load(client, seconds, peak / 2)
        for label, system in systems.items():
            rounds[label].memory_mib = system.processes.memory_mib()
    for label, system in systems.items():
        with blaming(label):
            system.verify({one.name: one.sent for one in series if one.system is system})
    return rounds


def _measure_idle(systems: Mapping[str, System], rounds: Mapping[str, Round], seconds: float) -> None:
    time.sleep(AP_SETTLE_SEC)
    before = {label: system.processes.cpu_seconds() for label, system in systems.items()}
    machine_before, start = machine_cpu_seconds(), time.monotonic()
    time.sleep(seconds)
    elapsed = time.monotonic() - start
    other_cores = (machine_cpu_seconds() - machine_before) / elapsed
    for label, system in systems.items():
        after = system.processes.cpu_seconds()
        rounds[label].idle_cores = {part: (after[part] - before[label][part]) / elapsed for part in after}
        other_cores -= sum(rounds[label].idle_cores.values())
    for measured in rounds.values():
        measured.other_cores = other_cores


def _measure_peaks(rivals: list[_Series], seconds: float, turns: int) -> None:
    """Load each of ``rivals`` once per turn. The order reverses each turn, so that a drift favours none of them."""
    with ExitStack() as clients:
        order = []
        for one in rivals:
            client = clients.enter_context(closing(Client(one.operation, one.system.ca)))
            one.sent += len(client.run(count=CONNECTIONS).latencies)  # the edge soon closes unused connections
            order.append((one, client))
        for _turn in range(turns):
            for one, client in order:
                one.measured.peak.setdefault(one.name, []).append(one.load(client, seconds))
            order.reverse()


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
    with blaming(name), closing(Client(operation, system.ca)) as client:
        yield client


@contextmanager
def blaming(name: str) -> Iterator[None]:
    """Prefix errors with ``name``, that of a system or an operation."""
    try:
        yield
    except (BenchmarkError, OSError) as error:
        raise BenchmarkError(f"{name}: {error}") from error
