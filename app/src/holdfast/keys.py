"""Validates keys and values, and decodes them from a request's raw path.

The path is split *before* it is percent-decoded, so that an encoded slash stays inside its segment:
``/write/a%2Fb`` is the key "a/b", ``/write/a/b`` is the key "a" with the value "b".
"""

from __future__ import annotations

import re

from .errors import BadKey, BadValue, ServiceError, TooLarge

MAX_KEY_BYTES = 512
_CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f]")
_BAD_ESCAPE = re.compile(r"%(?![0-9A-Fa-f]{2})")
_ESCAPE = re.compile(rb"%([0-9A-Fa-f]{2})")


def raw_segments(raw_uri: str) -> list[str]:
    """The still-encoded segments of a request target: "/read/a%2Fb?x" gives ["read", "a%2Fb"]."""
    target = raw_uri
    if not target.startswith("/"):  # absolute form: http://host/path
        _, _, rest = target.partition("://")
        target = "/" + rest.partition("/")[2]
    path = target.partition("?")[0].partition("#")[0]
    return path[1:].split("/")


def percent_decode(segment: str, error: type[ServiceError], what: str) -> str:
    if segment.isascii() and "%" not in segment:
        return segment
    if _BAD_ESCAPE.search(segment):
        raise error(f"the {what} contains an invalid percent-escape")
    # WSGI decodes the raw target as latin-1, so encoding it again recovers any unescaped non-ASCII bytes.
    try:
        raw = segment.encode("latin-1")
    except UnicodeEncodeError:
        raw = segment.encode("utf-8", "surrogatepass")
    raw = _ESCAPE.sub(lambda m: bytes([int(m[1], 16)]), raw)
    try:
        return raw.decode("utf-8")
    except UnicodeDecodeError:
        raise error(f"the {what} is not valid UTF-8") from None


def decode_key(segment: str) -> str:
    """Percent-decode a key and validate it. Raises BadKey."""
    return check_key(percent_decode(segment, BadKey, "key"))


def check_key(key: str, error: type[ServiceError] = BadKey, what: str = "a key") -> str:
    """Return ``key`` if it is valid, or raise ``error``.

    A valid key is 1 to 512 bytes of UTF-8 without control characters (Unicode's C0, DEL and C1).
    """
    size = len(key.encode("utf-8"))
    if not 1 <= size <= MAX_KEY_BYTES:
        raise error(f"{what} must be 1 to {MAX_KEY_BYTES} bytes long, got {size}")
    if _CONTROL.search(key):
        raise error(f"{what} must not contain control characters")
    return key


def decode_path_value(segment: str, max_bytes: int) -> str:
    """The value of ``POST /write/<key>/<value>``. Raises BadValue, TooLarge."""
    if segment == "":
        raise BadValue("the value in the path is empty; to store an empty value, POST /write/<key> with no body")
    value = percent_decode(segment, BadValue, "value")
    if (size := len(value.encode("utf-8"))) > max_bytes:
        raise TooLarge(f"a value must be at most {max_bytes} bytes long, got {size}")
    return value


def is_text(value: bytes) -> bool:
    try:
        value.decode("utf-8")
    except UnicodeDecodeError:
        return False
    return True
