"""Converts the library's arguments, or raises a TypeError that names the argument, before any request."""

import logging
from collections.abc import Iterable
from datetime import timedelta
from typing import SupportsFloat

log = logging.getLogger(__name__)


class WrongType(TypeError, ValueError):
    """Also a ValueError, which earlier releases raised for a `ttl` given as text.

    Never shows the value, which may be a secret.
    """

    @classmethod
    def of(cls, name: str, expected: str, given: object) -> "WrongType":
        return cls(f"{name} must be {expected}, not {type(given).__name__}")


def key(given: object) -> bytes:
    """Return a key in UTF-8. The service decides whether it is valid."""
    if not isinstance(given, str | bytes | bytearray):
        raise WrongType.of("key", "str or bytes", given)
    return given.encode() if isinstance(given, str) else bytes(given)


def key_part(name: str, given: object) -> bytes:
    """Return a prefix or a cursor in UTF-8.

    An object with a text form of its own, such as a number, UUID or path, stands for that text.

    None is not the empty prefix: a loop that deletes what it lists would then delete every key.
    """
    if isinstance(given, str | bytes | bytearray):
        return key(given)
    if given is None or isinstance(given, bool) or (isinstance(given, Iterable) and str(given) == repr(given)):
        raise WrongType.of(name, "str or bytes", given)
    return str(given).encode()


def seconds(name: str, given: float | timedelta) -> float:
    """Return a duration in seconds."""
    if isinstance(given, timedelta):
        return given.total_seconds()
    if not isinstance(given, SupportsFloat):
        raise WrongType.of(name, "a number of seconds or a timedelta", given)
    if given is True:  # earlier releases accept it
        log.warning("%s=True means one second. Give a number of seconds", name)
    return given if type(given) is int else float(given)
