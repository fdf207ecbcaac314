"""Waits for a change of one CP key: with long polls where the service holds them, and otherwise by polling."""

import random
import time
from collections.abc import Generator
from typing import Any

from . import cancellation
from .endpoint import Response
from .errors import Refused, Unavailable
from .keyspace import Entry, Keyspace, entry_of

#: The longest that the service holds a request.
MAX_HOLD_SECONDS = 10
#: The shortest pause between polls, and a watch's longest, which stays below a rate limit of 1,000 requests an hour.
MIN_POLL_SECONDS, MAX_WATCH_POLL_SECONDS = 0.05, 5.0


def long_poll(client: Keyspace, key: str, condition: dict[str, str], seconds: float) -> Response | None:
    """Read a key, and ask the service to hold back an unchanged response for up to `seconds`.

    Returns None if that fails, or if `seconds` is too short. The caller then makes an ordinary read, which is retried
    as usual, and also passes a proxy that cuts long requests off.
    """
    if seconds < 1:
        return None
    hold = int(min(seconds, MAX_HOLD_SECONDS))
    headers = condition | {"Prefer": f"wait={hold}"}
    try:
        return client._with_options(hold=hold)._request("GET", key, "", None, headers, repeatable=True)
    except Unavailable:
        return None


def poll_pause(polled_for: float, longest: float) -> float:
    """Seconds until the next poll: about half of the time spent polling so far."""
    return random.uniform(0.75, 1) * min(max(polled_for / 2, MIN_POLL_SECONDS), longest)  # noqa: S311 - jitter


class Watch(Generator[Entry | None, None, None]):
    """A generator of a key's states. Unlike an ordinary one, it can be closed while it is running."""

    def __init__(self, client: Keyspace, key: str, seconds: float) -> None:
        self._states, self._cancellation = _states(client, key, seconds), cancellation.Cancellation()

    def send(self, value: None) -> Entry | None:
        try:
            with self._cancellation.applied():
                return self._states.send(value)
        except cancellation.Cancelled:
            raise StopIteration from None

    def throw(self, *error: Any) -> Entry | None:
        return self._states.throw(*error)

    def close(self) -> None:
        """End the iteration. Any thread or signal handler can call this."""
        self._cancellation.cancel()


def _states(client: Keyspace, key: str, seconds: float) -> Generator[Entry | None, None, None]:
    """Yield the key's state, and then each different state that a read finds within `seconds`."""

    def read(condition: dict[str, str], hold: float) -> Response:
        response = long_poll(client, key, condition, hold)
        response = response or client._request("GET", key, "", None, condition, repeatable=True)
        if "Holdfast-Source" in response.headers:
            message = "waiting for a key needs CP, because AP reads can go backwards. Use the CP port"
            raise Refused(message, "not_supported", "mode")
        return response

    polling_since = time.monotonic()
    deadline = polling_since + seconds
    yield (known := entry_of(key, read({}, 0)))
    left = seconds
    while left > 0:  # the last read starts after the deadline
        left = deadline - time.monotonic()
        response = read({"If-None-Match": f'"{known.version}"'} if known else {}, left)
        now = time.monotonic()
        if response.held:
            polling_since = now
        if response.status != 304 and (found := entry_of(key, response)) != known:
            yield (known := found)
        elif not response.held and now < deadline:
            pause = min(deadline - now, poll_pause(now - polling_since, MAX_WATCH_POLL_SECONDS))
            for step in cancellation.steps(pause):
                time.sleep(step)
