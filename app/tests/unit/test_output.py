"""With blocked standard output, writes never block, audit lines are kept, and dropped log lines are counted."""

from __future__ import annotations

import os
import select
import socket
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from holdfast.telemetry import output
from holdfast.telemetry.output import AUDIT_ROOM, LOG_BYTES, Output, sender

LINE = "x" * 249 + "\n"


def as_reopened(fd: int, _monkeypatch: pytest.MonkeyPatch) -> Output:
    return Output(fd)


def as_another_users(fd: int, monkeypatch: pytest.MonkeyPatch) -> Output:
    """Simulate a pipe that cannot be reopened through /proc."""

    def refuse(*_args: object) -> int:
        raise PermissionError

    monkeypatch.setattr(output.os, "open", refuse)
    return Output(fd)


class Pipe:
    def __init__(self, reader: int, writer: int) -> None:
        self.reader, self.writer = reader, writer
        self.open = {reader, writer}

    def read(self, size: int = 65536) -> bytes:
        """Return the available bytes, or b"", without blocking for long."""
        ready, _, _ = select.select([self.reader], [], [], 0.02)
        return os.read(self.reader, size) if ready else b""

    def close(self, fd: int) -> None:
        self.open.discard(fd)
        os.close(fd)

    def read_all(self, out: Output) -> bytes:
        """Drain the pipe and the buffer of ``out``, and return all the bytes."""
        got, more = b"", b"-"
        while not out.flush() or more:
            more = self.read()
            got += more
        return got


@pytest.fixture(params=["pipe", "socket"])
def pipe(request: pytest.FixtureRequest) -> Iterator[Pipe]:
    ends = os.pipe() if request.param == "pipe" else [s.detach() for s in socket.socketpair()]
    made = Pipe(*ends)
    yield made
    for fd in list(made.open):
        made.close(fd)


@pytest.fixture(params=[as_reopened, as_another_users])
def out(request: pytest.FixtureRequest, pipe: Pipe, monkeypatch: pytest.MonkeyPatch) -> Output:
    make: Callable[[int, pytest.MonkeyPatch], Output] = request.param
    return make(pipe.writer, monkeypatch)


def fill(out: Output, stream: str = "audit", limit: int = 40_000) -> int:
    """Write numbered lines until the output is blocked or drops a line. Return how many were written."""
    dropped: list[str] = []
    out.on_drop = dropped.append
    for i in range(limit):
        if out.blocked or dropped:
            return i
        out.write(stream, f"{i:09d}{LINE[9:]}")
    raise AssertionError("the output never blocked or dropped a line")


def test_audit_lines_are_kept_in_order_while_the_output_is_blocked(out: Output, pipe: Pipe) -> None:
    started = time.monotonic()
    count = fill(out)
    assert count > AUDIT_ROOM // len(LINE), "the whole buffer must fill before the output counts as blocked"
    assert not out.ready(0.0)
    for i in range(1000):  # requests already in flight
        out.write("audit", f"{count + i:09d}{LINE[9:]}")
    assert time.monotonic() - started < 30
    got = pipe.read_all(out).decode().splitlines()
    assert [int(line[:9]) for line in got] == list(range(count + 1000))
    assert out.ready(0.0)
    assert out.waiting == 0


def test_operational_lines_are_dropped_and_counted(out: Output, pipe: Pipe) -> None:
    fill(out, "log")
    assert LOG_BYTES - len(LINE) < out.waiting <= LOG_BYTES
    out.write("audit", "audited\n")
    for _ in range(10):
        out.write("log", LINE)
    dropped: list[str] = []
    out.on_drop = dropped.append
    out.write("log", LINE)
    assert dropped == ["log"]
    assert pipe.read_all(out).endswith(b"audited\n")


def test_a_request_waits_for_room_in_the_audit_buffer(out: Output, pipe: Pipe) -> None:
    out.start()
    fill(out)
    answers: list[bool] = []
    waiting = threading.Thread(target=lambda: answers.append(out.ready(10.0)))
    waiting.start()
    time.sleep(0.1)
    assert answers == []
    while waiting.is_alive():
        pipe.read()
    assert answers == [True]


def test_a_blockage_is_reported_when_output_resumes(pipe: Pipe) -> None:
    out, reports = Output(pipe.writer), []
    out.start(reports.append)
    out.write("audit", LINE)
    time.sleep(0.05)
    assert reports == [], "no report without a blockage"
    fill(out)
    assert not out.ready(0.0)
    while not reports:
        pipe.read()
    assert (reports[0]["refused"], reports[0]["dropped"]) == (1, {"log": 0, "audit": 0})


def test_lines_are_buffered_when_the_reader_is_gone(out: Output, pipe: Pipe) -> None:
    pipe.close(pipe.reader)
    out.write("audit", LINE)
    assert out.waiting == len(LINE)


def test_the_descriptors_flags_are_not_changed(out: Output, pipe: Pipe) -> None:
    """The flags of a file descriptor are shared with other processes, such as the shell."""
    assert os.get_blocking(pipe.writer)


def test_a_file_is_appended_to(tmp_path: Path) -> None:
    path = tmp_path / "log"
    path.write_text("before\n")
    with path.open("ab") as file:
        Output(file.fileno()).write("log", LINE)
        with path.open("ab") as other:
            other.write(b"other\n")
        Output(file.fileno()).write("log", LINE)
    assert path.read_text() == "before\n" + LINE + "other\n" + LINE


def test_a_forked_child_does_not_write_its_parents_buffer(pipe: Pipe) -> None:
    out = Output(pipe.writer)
    fill(out)
    pid = os.fork()
    if pid == 0:
        os._exit(0 if out.waiting == 0 and out.flush() else 1)
    assert os.waitpid(pid, 0)[1] == 0
    assert out.waiting > 0


def test_lines_lost_at_exit_are_reported_on_stderr(pipe: Pipe, capfd: pytest.CaptureFixture[str]) -> None:
    out = Output(pipe.writer)
    fill(out)
    out.finish(0.1)
    assert " audit and 0 log lines lost" in capfd.readouterr().err


def test_negative_control_a_plain_write_blocks(pipe: Pipe) -> None:
    """os.write blocks on a full pipe, whereas ``sender`` raises BlockingIOError."""
    stuck = threading.Thread(target=lambda: [os.write(pipe.writer, LINE.encode()) for _ in range(8000)])
    stuck.start()
    stuck.join(1.0)
    assert stuck.is_alive()
    while stuck.is_alive():
        pipe.read()
    send = sender(pipe.writer)
    with pytest.raises(BlockingIOError):
        sum(send(LINE.encode()) for _ in range(8000))
