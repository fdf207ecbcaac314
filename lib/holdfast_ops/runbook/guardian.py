"""A process that outlives a killed drill, so that the drill can still be rolled back.

ansible-runner cancels a job with SIGKILL, which runs no exit handler. The guardian is a fork of the run, so it has the
run's options and passwords, and they are never stored. It is outside the run's session and process tree.

The run sends its state through a pipe, which Ansible's workers inherit. So the pipe closes only when no task can start
another change. The guardian then takes over with the last state, unless the run has dismissed it.
"""

import contextlib
import fcntl
import os
import pickle
import signal
import threading
import traceback
from collections.abc import Callable
from pathlib import Path
from typing import Any

#: In the run's directory. The guardian locks PID_FILE while it lives, and writes LOG once it has taken over.
PID_FILE, LOG = ".guardian", "guardian.log"


class Guardian[State]:
    """The run's side. `take_over` is called in the guardian's process. Raises OSError if that cannot start."""

    def __init__(self, directory: Path, take_over: Callable[[State], None]) -> None:
        reader, self._writer = os.pipe()
        if (child := os.fork()) == 0:
            try:
                os.setsid()
                if os.fork() == 0:
                    _guard(directory, reader, take_over)
            finally:
                os._exit(0)  # never return into Ansible, or run its exit handlers
        os.close(reader)
        os.waitpid(child, 0)
        _end_workers_with_this_process()

    def update(self, state: State | None) -> None:
        # A signal in the middle of a message would make all later ones unreadable.
        previous = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT, signal.SIGTERM, signal.SIGHUP})
        try:
            with contextlib.suppress(BrokenPipeError):
                os.write(self._writer, pickle.dumps(state))
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, previous)

    def dismiss(self) -> None:
        self.update(None)


class LogDisplay:
    """Replaces Ansible's Display in the guardian, because another thread may have held its lock during the fork."""

    def display(self, text: str, **_options: Any) -> None:
        os.write(1, f"{text}\n".encode(errors="replace"))

    def warning(self, text: str) -> None:
        self.display(f"WARNING: {text}")


def guardian_pid(directory: str | Path) -> int:
    """The process ID of the guardian of the run in `directory`, or 0 if none is alive."""
    with contextlib.suppress(OSError, ValueError), Path(directory, PID_FILE).open() as file:
        try:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return int(file.read())
    return 0


def _guard[State](directory: Path, reader: int, take_over: Callable[[State], None]) -> None:
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: None)  # meant for the run. Unlike SIG_IGN, the rollback does not inherit this
    _release_descriptors(keep=reader)
    with (directory / PID_FILE).open("w") as pid_file:
        print(os.getpid(), file=pid_file, flush=True)
        with contextlib.suppress(OSError):  # a file system without locks must not prevent the rollback
            fcntl.flock(pid_file, fcntl.LOCK_EX)
        try:
            if (state := _last_state(reader)) is not None:
                signal.signal(signal.SIGTERM, signal.default_int_handler)  # lets the operator abandon the rollback
                os.dup2(os.open(directory / LOG, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644), 1)
                take_over(state)
        except Exception:  # noqa: BLE001 - nothing else would report it
            LogDisplay().display(traceback.format_exc())
        finally:
            (directory / PID_FILE).unlink()


def _release_descriptors(keep: int) -> None:
    """Let go of the run's terminal, pipes and sockets, whose other ends wait for them to close.

    They are redirected rather than closed, because Python objects still own their numbers.
    """
    null = os.open(os.devnull, os.O_RDWR)
    for descriptor in set(map(int, os.listdir("/dev/fd"))) - {keep, null}:
        os.dup2(null, descriptor)


def _last_state(reader: int) -> Any:
    """Wait for the end of the run. Returns its last complete message, which is None after a dismissal."""
    state = None
    with open(reader, "rb") as pipe, contextlib.suppress(EOFError, pickle.UnpicklingError):
        while (state := pickle.load(pipe)) is not None:  # noqa: S301 - only the run can write to this pipe
            pass
    return state


def _end_workers_with_this_process() -> None:
    """Ansible's workers have sessions of their own. One that survived could inject the fault after its rollback."""
    reader, writer = os.pipe()
    lifeline = os.fdopen(writer, "wb", buffering=0)

    def end_with_parent() -> None:
        os.read(reader, 1)
        with contextlib.suppress(OSError):
            os.killpg(os.getpid(), signal.SIGTERM)  # the worker's commands, as Ansible does when it is interrupted
        os._exit(1)

    def in_worker() -> None:
        if not lifeline.closed:
            lifeline.close()
            threading.Thread(target=end_with_parent, daemon=True).start()

    os.register_at_fork(after_in_child=in_worker)
