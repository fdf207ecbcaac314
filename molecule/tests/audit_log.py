"""Wait for lines to appear in an audit log."""

import time

WITHIN_SEC = 10


def wait_for(look) -> list[dict]:
    """What ``look`` returns, once there is something. A look takes time: only one that began too late shows that the line is late."""
    end = time.monotonic() + WITHIN_SEC
    while True:
        began = time.monotonic()
        if found := look():
            return found
        assert began < end, f"not on record within {WITHIN_SEC} s"
        time.sleep(0.3)
