"""Summarizes the benchmark's rounds in tables. Every figure is a median over the rounds or their turns."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from statistics import median

from measure import CONTENDERS, DISTANT_RATE, LOW_RATE, OPERATIONS, DistantRound, Load, Round
from ratios import paired_ratio
from tables import Table

#: The names of the systems. SOURCE is the checkout given with --source.
HOLDFAST, SOURCE, ETCD = "holdfast", "source", "etcd"
QUIET_CORES = 0.1


def report(systems: Mapping[str, Sequence[Round]]) -> Iterator[Table]:
    peaks = {
        (system, name): [load.result.rate for one in rounds for load in one.peak[name]]
        for system, rounds in systems.items()
        for name in rounds[0].peak
    }
    headline, cpu = [], []
    for (system, name), rates in peaks.items():
        rounds = systems[system]
        label = f"{name} (source)" if system == SOURCE else name
        low, half = [one.low[name] for one in rounds], [one.half[name] for one in rounds]
        peak = [load for one in rounds for load in one.peak[name]]
        baselines = {ETCD: peaks.get((ETCD, f"etcd {name.split()[-1]}")), SOURCE: peaks.get((SOURCE, name))}
        ratios = [
            f"{paired_ratio(rates, baseline)} x {other}"
            for other, baseline in baselines.items()
            if baseline and other != system
        ]
        row = [label, f"{median(rates):.0f}", f"{min(rates):.0f} to {max(rates):.0f}", ", ".join(ratios)]
        row += [f"{median(load.result.percentile_ms(percent) for load in half):.1f}" for percent in (50, 99)]
        headline.append([*row, f"{median(sum(load.cpu_ms.values()) for load in low):.2f}"])
        client = f"{median(load.client_cpu_ms for load in peak):.3f}"
        cpu.append([label, _cpu(low), _cpu(peak), client])
    at_low = f"CPU ms per request at {LOW_RATE}/s"
    at_peak = ["peak requests/s", "range", "ratio (95% interval)"]
    yield Table(["operation", *at_peak, "p50 ms at half", "p99 ms at half", at_low], headline, "throughput")
    idle = [
        [system, _parts([one.idle_cores for one in rounds], 3), _parts([one.memory_mib for one in rounds], 0)]
        for system, rounds in systems.items()
    ]
    yield Table(["system", "idle CPU in cores", "memory after the loads, PSS in MiB"], idle)
    yield Table(["operation", at_low, "CPU ms per request at peak", "load generator at peak"], cpu)
    other_cores = max(one.other_cores for rounds in systems.values() for one in rounds)
    if other_cores > QUIET_CORES:
        print(f"\nWarning: other processes used up to {other_cores:.2f} cores. Repeat the run on an idle machine.")


def report_distant(systems: Mapping[tuple[str, float], Sequence[DistantRound]]) -> Iterator[Table]:
    """The tables of an --rtt run. ``systems`` is keyed by (system name, requested round trip in ms)."""
    latency, counter = [], []
    for (system, requested), rounds in systems.items():
        label, round_trip = f"{system}, {requested:g} ms", median(one.round_trip_ms for one in rounds)
        p50 = {name: median(one.uncontended[name].percentile_ms(50) for one in rounds) for name in OPERATIONS}
        latency.append([label, f"{round_trip:.1f}", *(f"{ms:.1f} ({ms / round_trip:.2f})" for ms in p50.values())])
        alone, together = median(one.one.rate for one in rounds), median(one.many.rate for one in rounds)
        p99 = median(one.many.reads.percentile_ms(99) for one in rounds)
        row = [label, f"{alone:.1f}", f"{together:.1f}", f"{together / alone:.2f}" if alone else ""]
        counter.append(
            [*row, f"{median(one.many.failed for one in rounds):.2%}", f"{p99:.0f} ({p99 / p50['read']:.1f})"]
        )
    columns = [f"{name}: p50 ms (round trips)" for name in OPERATIONS]
    yield Table(
        [f"{DISTANT_RATE} requests/s on different keys", "measured round trip, ms", *columns], latency, "latency"
    )
    rates = ["updates/s, 1 client", f"{CONTENDERS} clients", "ratio"]
    yield Table(["one key", *rates, "5xx", "read: p99 ms (uncontended reads)"], counter, "contention")


def _cpu(loads: Sequence[Load]) -> str:
    return _parts([load.cpu_ms for load in loads], 2)


def _parts(rounds: Sequence[Mapping[str, float]], digits: int) -> str:
    """The total, then each component: "0.30 (redis 0.10, serve 0.20)"."""
    parts = ", ".join(f"{part} {median(one[part] for one in rounds):z.{digits}f}" for part in rounds[0])
    return f"{median(sum(one.values()) for one in rounds):.{digits}f} ({parts})"
