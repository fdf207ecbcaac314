"""Progress output: one line per step with its duration, details in a log file, and a cause and fix on failure."""

import contextlib
import datetime
import os
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import TextIO

from holdfast_ops import failures, paths
from holdfast_ops.errors import Problem

WIDTH = 58
#: How long to wait for an interrupted command to clean up and exit. A drill first rolls back.
CLEANUP_SECONDS = 600


@contextlib.contextmanager
def explained(what: str, fix: str = failures.UNKNOWN) -> Iterator[None]:
    """Convert an OSError, such as a missing program, or a subprocess timeout into a Problem."""
    try:
        yield
    except BrokenPipeError:
        raise
    except subprocess.TimeoutExpired as timeout:
        raise Problem(f"{what}: {timeout.cmd[0]} did not finish within {timeout.timeout:.0f} s", fix) from None
    except OSError as error:
        reason, fix = failures.explain(1, str(error), fix)
        raise Problem(f"{what}: {reason}", fix) from None


def starting(program: str) -> contextlib.AbstractContextManager[None]:
    return explained(f"cannot run {program}", f"check that {program} is installed and executable, {failures.AGAIN}")


def answered(command: Callable[[], int]) -> int:
    """Run a command and return its exit code. A Problem is printed instead of raised."""
    try:
        try:
            return command()
        except Problem as problem:
            problem.show()
            return problem.code
        finally:
            sys.stdout.flush()
    except BrokenPipeError:  # the reader closed the pipe, as in `bin/lab status | head -1`
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return 141


class Report:
    """Prints steps to the terminal, and everything else to a log file whose path is shown when a step fails."""

    def __init__(self, name: str, total: int, log_dir: Path = paths.LOGS) -> None:
        stamp = datetime.datetime.now(datetime.UTC).strftime("%Y%m%dT%H%M%SZ")
        self.log_path = log_dir / f"{stamp}-{name}.log"
        with explained("cannot write the log"):
            log_dir.mkdir(parents=True, exist_ok=True)
            self.log: TextIO = self.log_path.open("a", encoding="utf-8")
        self.total, self.number = total, 0
        self.started = time.monotonic()
        self.live = sys.stdout.isatty()
        self.streaming: set[subprocess.Popen[str]] = set()
        if threading.current_thread() is threading.main_thread():
            signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # lets `stream` terminate its child

    @contextlib.contextmanager
    def step(self, title: str) -> Iterator["Step"]:
        """One numbered step. Its line ends with `ok`, a note the step gave, or `FAILED`, and the seconds it took."""
        self.number += 1
        head = f"{self.number:2}/{self.total} {title}"
        self.log.write(f"\n===== {head}\n")
        step = Step(self, head)
        if self.live:
            print(f"{head} ...", end="", flush=True)
        try:
            yield step
        except BaseException:
            step.finish("FAILED")
            raise
        step.finish(step.note)

    def command(self, argv: list[str], *, fix: str = failures.UNKNOWN, cause: str = "", **options: object) -> str:
        """Run a command with its output in the log; returns its standard output, raises Problem when it fails."""
        self.log.write(f"$ {' '.join(argv)}\n")
        self.log.flush()
        with starting(argv[0]):
            done = subprocess.run(argv, text=True, capture_output=True, errors="replace", **options)  # type: ignore[call-overload]
        self.log.write(done.stdout + done.stderr)
        self.log.flush()
        if done.returncode != 0:
            raise Problem.of(cause or f"`{' '.join(argv[:4])}` failed", done, fix)
        return str(done.stdout)

    def stream(self, argv: list[str], on_line: Callable[[str], None], **options: object) -> int:
        """Run a command, write each line of its output to the log and hand it to `on_line`; returns its exit code."""
        self.log.write(f"$ {' '.join(argv)}\n")
        with starting(argv[0]):
            process = subprocess.Popen(  # type: ignore[call-overload]
                argv, text=True, errors="replace", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **options
            )
        self.streaming.add(process)
        try:
            for line in process.stdout:
                self.log.write(line)
                self.log.flush()
                on_line(line.rstrip("\n"))
            return int(process.wait())
        except (KeyboardInterrupt, SystemExit) as interruption:
            if isinstance(interruption, SystemExit):  # SIGTERM; the terminal sends Ctrl-C to the child too
                process.terminate()
            with contextlib.suppress(OSError):
                print("\nWaiting for the running command to clean up ...", flush=True)
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.log.write(process.communicate(timeout=CLEANUP_SECONDS)[0] or "")
            raise
        finally:
            self.streaming.discard(process)
            if process.poll() is None:
                process.terminate()
                process.wait(timeout=30)

    def fail(self, problem: Problem) -> None:
        """Print the cause, the fix and the log's path."""
        problem.show()
        print(f"Log:   {self.log_path}")


class Step:
    """A running step.

    Its line is refreshed every second on a terminal, and printed one last time when the step finishes.
    """

    def __init__(self, report: Report, head: str) -> None:
        self.report, self.head, self.note = report, head, "ok"
        self.started = time.monotonic()
        self.seconds = 0.0  # set by `finish`
        self.activity = ""
        self.finished = threading.Event()
        self.lock = threading.Lock()
        if report.live:
            threading.Thread(target=self._tick, daemon=True).start()

    def say(self, activity: str) -> None:
        """Set the current activity, which is shown only on a terminal."""
        self.activity = activity

    def sub(self, title: str, seconds: float) -> None:
        """Print a finished substep and its duration."""
        self.echo(f"{title:<{WIDTH - 2}} {seconds:6.1f} s")

    def echo(self, line: str) -> None:
        with self.lock:
            print(("\r\033[K" if self.report.live else "") + f"      {line}".rstrip(), flush=True)

    def finish(self, verdict: str) -> None:
        self.finished.set()
        self.seconds = time.monotonic() - self.started
        with self.lock:
            lead = "\r\033[K" if self.report.live else ""
            print(f"{lead}{self.head:<{WIDTH}} {verdict:<14} {self.seconds:6.1f} s", flush=True)
        self.report.log.write(f"===== {verdict} after {self.seconds:.1f} s\n")

    def _tick(self) -> None:
        while not self.finished.wait(1.0):
            with self.lock:
                if not self.finished.is_set():
                    seconds = time.monotonic() - self.started
                    print(f"\r\033[K{self.head} ... {seconds:.0f} s  {self.activity[:60]}", end="", flush=True)
