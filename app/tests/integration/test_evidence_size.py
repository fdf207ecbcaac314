"""A probe log of a million lines is evaluated within a minute and with little memory."""

from __future__ import annotations

import json
import os
import sys
from pathlib import Path

import pytest

from holdfast.probe.records import encode, stamp

from tests.support.service.drill_files import at, phase, record, write
from tests.support.service.probe_lines import LAYOUT, MONO, WALL

#: Measures a command's peak memory without that of pytest.
PEAK = Path(__file__).parents[2] / "benchmarks/peak.py"
RATE = 50.0
FAULT, BACK = 200.0, 220.0  # start and end of the outage, in seconds after the probe starts


@pytest.fixture
def directory(tmp_path: Path, count: int) -> Path:
    """A drill with 50 writes and 50 reads per second in each mode, with log lines of realistic length."""
    directory = tmp_path
    writers = ["a-cp", "a-ap"]
    targets = [{"zone": "a", "mode": w[2:], "url": "https://kv.example:5001", "writer": w} for w in writers]
    seconds = count / RATE / 6  # 6 lines per tick: a write, a read and a verification in each of two modes
    run = {"type": "run", "run": "abc", "prefix": "__drill:", "registers": 76, "start": at(0), "m0": MONO}
    run |= {"targets": targets, "rate": RATE, "read_rate": RATE, "timeout": 3.0, "format": 1}
    with (directory / "probe.jsonl").open("w") as out:
        out.write(encode(run))
        acked: dict[str, list[int]] = {w: [] for w in writers}
        requests = 0
        for number in range(1, int(seconds * RATE)):
            due = number / RATE
            good = not FAULT <= due < BACK
            for writer in writers:
                for op in ("write", "read"):
                    line = {"type": "request", "op": op, "mode": writer[2:], "zone": "a", "writer": writer}
                    line |= {"key": LAYOUT.key(writer, number), "due": MONO + due, "start": stamp(WALL + due)}
                    line |= {"m0": MONO + due, "end": stamp(WALL + due + 0.01), "m1": MONO + due + 0.01}
                    line |= {"latency_ms": 10.123, "status": 200 if good else 503}
                    line |= {"outcome": "ok" if good else "no_quorum", "version": f"1.{number}.{writer}"}
                    line |= {"seq": number} if op == "write" else {"acked": number - 1, "acked_age_ms": 1.0}
                    if op == "read" and good:
                        line |= {"seen": number, "acked": number}
                    out.write(encode(line))
                    requests += 1
                if good:
                    acked[writer].append(number)
        out.write(encode({"type": "end", "reason": "SIGTERM", "m1": MONO + seconds, "requests": requests}))
        for writer in writers:
            for seq in acked[writer]:
                lost = FAULT - 2 < seq / RATE < FAULT
                state = "lost" if lost else "present"
                final = {"type": "final", "writer": writer, "seq": seq, "key": LAYOUT.key(writer, seq), "state": state}
                out.write(encode(final | {"at": at(seconds)}))
        out.write(encode({"type": "verify_end", "end": at(seconds)}))
    switch = phase(5, "Switch", FAULT + 2, BACK)
    return write(directory, record(phases=[switch], fault={"kind": "power", "at": at(FAULT)}))


@pytest.mark.parametrize("count", [100_000, pytest.param(1_000_000, marks=pytest.mark.long)])
def test_a_long_drill_is_evaluated_in_bounded_time_and_memory(directory: Path, count: int) -> None:
    with (directory / "probe.jsonl").open() as lines:
        assert sum(1 for _ in lines) > count - 2 * RATE * (BACK - FAULT + 1), "the generated probe log is too short"
    command = [sys.executable, "-m", "holdfast", "evidence", "report", str(directory)]
    peak = directory / "peak"
    child = os.posix_spawn(sys.executable, [sys.executable, "-IS", PEAK, peak, *command], dict(os.environ))
    _, status, used = os.wait4(child, 0)
    seconds = used.ru_utime + used.ru_stime  # CPU time, which other load does not inflate
    peak_kib = int(peak.read_text())
    of = json.loads((directory / "record.json").read_text())
    page = (directory / "report.html").stat().st_size
    shown = f"{seconds:.1f} s, {peak_kib / 1024:.0f} MiB, page {page / 1024:.0f} KiB"
    print(shown)
    assert os.waitstatus_to_exitcode(status) == 0, of["reasons"]
    assert of["rto_seconds"] == pytest.approx(BACK + 0.01 - FAULT, abs=1e-3)
    assert of["rpo_seconds"] == pytest.approx(2 - 0.03, abs=1e-3)
    assert of["lost_acked_writes"] == 2 * 99
    assert seconds < 60, shown
    assert peak_kib < 200 * 1024, shown
    assert page < 1 << 20, shown
