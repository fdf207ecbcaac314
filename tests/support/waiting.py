"""Waits for an event by polling."""

import functools
import time
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

#: A generous timeout for events that take a second or two on an idle machine.
PATIENCE_SEC = 60.0


def wait_for(
    what: str, check: Callable[[], Any], seconds: float = PATIENCE_SEC, pause: float = 0.02, logs: Iterable[Path] = ()
) -> Any:
    """Poll `check` and return its first true result. A timeout fails the test, and shows `logs`.

    Lower `seconds` only to test a time limit of the product.
    """
    if not (result := last_answer(seconds, check, bool, pause)):
        raise AssertionError("\n".join([f"not within {seconds} s: {what}", *(log.read_text() for log in logs)]))
    return result


#: Polls less often, because a poll of the lab costs an SSH command or a TLS handshake.
wait_on_lab = functools.partial(wait_for, pause=0.3)


def last_answer(seconds: float, fetch: Callable[[], Any], accept: Callable[[Any], Any], pause: float = 0.1) -> Any:
    """Poll `fetch` until `accept` approves its result or the time is up. Returns the last result either way.

    A poll can be slow, so only one that started after the deadline shows that the event is late.
    """
    end = time.monotonic() + seconds
    while True:
        late = time.monotonic() >= end
        if accept(result := fetch()) or late:
            return result
        time.sleep(pause)
