"""An exclusive file lock with a timeout."""

from __future__ import annotations

import contextlib
import fcntl
import time
from collections.abc import Iterator
from pathlib import Path

from .errors import Refused

POLL_SEC = 0.1


@contextlib.contextmanager
def exclusive(path: Path, timeout_sec: float, refusal: Refused) -> Iterator[None]:
    """Hold an exclusive flock on ``path``, creating it if needed. Raises ``refusal`` if it stays locked too long."""
    deadline = time.monotonic() + timeout_sec
    with path.open("w") as lock:
        while True:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                break
            except OSError:
                if time.monotonic() >= deadline:
                    raise refusal from None
            time.sleep(POLL_SEC)
        yield
