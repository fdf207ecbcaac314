"""Converts between Unix time and the timestamp formats that people and tools use, such as 2026-05-01T10:14:59Z."""

from __future__ import annotations

import re
from contextlib import suppress
from datetime import UTC, datetime

#: A Unix time in seconds (with an optional fraction), milliseconds, microseconds or nanoseconds. The seconds must have
#: ten digits, as they have since 2001.
_EPOCH = re.compile(r"@?(\d{10})(?:\.\d+|(?:\d{3}){0,3})")
#: A run name, such as 20260501T101459Z-deploy, is accepted as the time when the run started.
_RUN = re.compile(r"(\d{8}T\d{6}Z)-\w+")
_WEEKDAY = re.compile(r"^(?:MON|TUE|WED|THU|FRI|SAT|SUN),? ")
_FRACTION = re.compile(r"(\d\d:\d\d:\d\d|T\d{6})[.,]\d+")
#: The time zone follows the time or, in date(1) output, precedes the year. Go prints offset and name: +0200 CEST.
_ZONE = re.compile(r" ?(?:(?:UTC|GMT)?([+-]\d\d)(?::?(\d\d))?(?: [A-Z]{3,5})?|Z|UTC|GMT)(?=(?: \d{4})?$)")
_ABBREVIATION = re.compile(r" [A-Z]{3,5}(?=(?: \d{4})?$)")
_LAYOUTS = (
    *(f"%Y-%m-%d{separator}{time}" for separator in "T " for time in ("%H:%M:%S", "%H:%M")),
    "%Y/%m/%d %H:%M:%S",
    "%d %b %Y %H:%M:%S",  # HTTP, mail
    "%d/%b/%Y:%H:%M:%S",  # access logs
    "%b %d %H:%M:%S %Y",  # date(1), git log
    "%b %d %I:%M:%S %p %Y",
)
#: The advice to show when a timestamp cannot be parsed.
FIX = "give a date, time and time zone, such as 2026-05-01T10:14:59Z or 2026-05-01T12:14:59+02:00"


def parse(text: str) -> int:
    """Parse a timestamp into Unix seconds, dropping any fraction.

    Raises ValueError if it is invalid, or if its time zone is missing or ambiguous.
    """
    words = " ".join(text.upper().split())
    if epoch := _EPOCH.fullmatch(words):
        return int(epoch[1])
    words = _FRACTION.sub(r"\1", _WEEKDAY.sub("", run[1] if (run := _RUN.fullmatch(words)) else words))
    zone = _ZONE.search(words)
    if zone and (local := _local(words[: zone.start()] + words[zone.end() :])):
        with suppress(ValueError):
            return int(datetime.fromisoformat(f"{local}{zone[1] or '+00'}:{zone[2] or '00'}").timestamp())
    if _local(words):
        raise ValueError(f"{text!r} has no time zone, so it could be UTC or local time")
    if _local(_ABBREVIATION.sub("", words)):
        raise ValueError(f"{text!r} uses a time zone abbreviation, which is ambiguous")
    raise ValueError(f"{text!r} is not a date and time")


def _local(words: str) -> str:
    """Convert a date and time without a time zone to ISO 8601. Return '' if ``words`` has no known layout."""
    # Check the number of digits first: strptime would read 20260501T1014 as 10:01:04.
    for layout in ("%Y%m%dT%H%M%S",) if re.fullmatch(r"\d{8}T\d{6}", words) else _LAYOUTS:
        with suppress(ValueError):
            return datetime.strptime(words, layout).isoformat()
    return ""


def format_time(seconds: float) -> str:
    return datetime.fromtimestamp(int(seconds), UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def stamp(seconds: float) -> str:
    """A sortable timestamp for file names, with millisecond precision."""
    at = datetime.fromtimestamp(seconds, UTC)
    return at.strftime("%Y%m%dT%H%M%S.") + f"{at.microsecond // 1000:03d}Z"


def from_stamp(name: str) -> float:
    """The Unix time in a name that starts with a ``stamp``."""
    return datetime.strptime(name[:20], "%Y%m%dT%H%M%S.%fZ").replace(tzinfo=UTC).timestamp()
