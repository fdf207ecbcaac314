"""Keeps one core busy for 45 seconds."""

import time

end = time.monotonic() + 45
while time.monotonic() < end:
    pass
