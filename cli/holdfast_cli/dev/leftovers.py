"""Ends the processes that a test run leaves behind, such as the servers of a pytest that was terminated.

An orphan no longer shows who started it, so the run's descendants are recorded while their parents are alive.
"""

import contextlib
import os
import signal
import threading
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

POLL_SECONDS = 1.0
#: The lab may stay up after a run, and with it the Docker Engine that `bin/lab` started.
KEPT = "dockerd"


class Process(NamedTuple):
    pid: int
    started: str  # distinguishes a later process with the same pid


def _children() -> dict[int, list[Process]]:
    """All processes except KEPT, by their parent's pid."""
    found = defaultdict(list)
    for file in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):  # it has just ended
            head, _, tail = file.read_text(errors="replace").rpartition(")")
            fields = tail.split()
            if fields and head.partition("(")[2] != KEPT:
                found[int(fields[1])].append(Process(int(file.parent.name), fields[19]))
    return found


def _family(known: set[Process]) -> set[Process]:
    """Those of `known` that are still running, this process's children, and the descendants of both."""
    children = _children()
    pending = [*children[os.getpid()], *known.intersection(one for some in children.values() for one in some)]
    found = set()
    while pending:
        if (process := pending.pop()) not in found:
            found.add(process)
            pending += children[process.pid]
    return found


@contextlib.contextmanager
def ended_afterwards() -> Iterator[None]:
    """Kill what the block has started and is still running when it ends."""
    earlier = _family(set())
    known: set[Process] = set()
    ending = threading.Event()

    def watch() -> None:
        nonlocal known
        while not ending.wait(POLL_SECONDS):
            known = _family(known)

    watcher = threading.Thread(target=watch, daemon=True)
    watcher.start()
    try:
        yield
    finally:
        ending.set()
        watcher.join()
        for process in _family(known) - earlier:
            with contextlib.suppress(OSError):
                os.kill(process.pid, signal.SIGKILL)
