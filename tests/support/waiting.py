"""Waits for an event by polling."""

import time
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

#: A generous timeout for events that take a second or two on an idle machine.
PATIENCE_SEC = 60.0


def wait_for(what: str, check: Callable[[], Any], seconds: float = PATIENCE_SEC, pause: float = 0.02, logs: Iterable[Path] = ()) -> Any:
    """Poll `check` and return its first true result. A timeout fails the test, and shows `logs`.

    Lower `seconds` only to test a time limit of the product.
    """
    end = time.monotonic() + seconds
    while not (result := check()):
        if time.monotonic() > end:
            raise AssertionError("\n".join([f"not within {seconds} s: {what}", *(log.read_text() for log in logs)]))
        time.sleep(pause)
    return result
