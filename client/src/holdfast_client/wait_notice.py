"""Tells the user of `holdfast-client lock` whom it is waiting for."""

import contextlib
import os
import re
import socket
import threading
import time
from collections.abc import Iterator

from . import signals
from .client import Client
from .errors import HoldfastError
from .progress import say

#: A shorter wait is not reported.
QUIET_SECONDS = 1.0
#: The time limit for looking up the holder.
LOOKUP_SECONDS = 3.0


def holder(client: Client, key: str) -> str:
    """Say what occupies a lock's key, or return "" if it finds no other holder. It never shows a value."""
    try:
        entry = client._with_options(timeout=LOOKUP_SECONDS, wait_out_rate_limit=False).get(key)
    except HoldfastError:
        return ""
    if entry is None or entry.value.startswith(f"{socket.gethostname()}:{os.getpid()}:".encode()):
        return ""
    if entry.expires is None:
        return "its key never expires, and may hold ordinary data. Use another key, or delete this one"
    if found := re.fullmatch(rb"([!-~]{1,255}):(\d+):[0-9a-f]{32}", entry.value):
        return f"it is held by process {found[2].decode()} on {found[1].decode()}"
    return "another program has written its key, with an expiry"


@contextlib.contextmanager
def reported(client: Client, key: str, timeout: float | None) -> Iterator[None]:
    """Report a long wait in the block once. `timeout` is a --timeout that the user may have taken for --wait."""

    def report() -> None:
        started, pause, cause = time.monotonic(), QUIET_SECONDS, ""
        while not cause and not over.wait(pause):  # the service may merely be slow
            cause, pause = holder(client, key), pause * 2
        if not over.is_set():
            say(f"Waiting for the lock {key}: {cause}.")
        if timeout is not None and not over.wait(min(started + timeout - time.monotonic(), threading.TIMEOUT_MAX)):
            say(f"Warning: still waiting. --timeout limits each request. To limit the wait, give --wait {timeout:g}")

    over = threading.Event()
    with signals.blocked():  # they must interrupt the main thread
        threading.Thread(target=report, daemon=True).start()
    try:
        yield
    finally:
        over.set()
