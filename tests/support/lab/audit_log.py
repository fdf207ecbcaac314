"""Wait for lines to appear in an audit log."""

import time

WITHIN_SEC = 10


def wait_for(fetch) -> list[dict]:
    """Poll `fetch` until it returns entries.

    A poll can be slow, so give up only when a poll that started after the deadline returns nothing.
    """
    end = time.monotonic() + WITHIN_SEC
    while True:
        started = time.monotonic()
        if found := fetch():
            return found
        assert started < end, f"no audit entry appeared within {WITHIN_SEC} s"
        time.sleep(0.3)
