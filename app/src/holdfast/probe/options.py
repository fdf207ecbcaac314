"""The probe's settings, validated before any request is sent. Each error gives the cause and the fix."""

from __future__ import annotations

import json
import re
import ssl
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from ..errors import SettingsError
from ..given_text import read as read_given
from ..keys import MAX_KEY_BYTES
from .arguments import DEFAULT_PREFIX
from .client import Url
from .names import Lookup, system_lookup
from .resolver import NameServer, Resolver

MODES = ("cp", "ap")
MAX_RATE = 2000.0
_ZONE = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]{0,62}")


@dataclass(frozen=True, slots=True)
class Target:
    """The endpoint for one mode in one zone. Each target has one writer and one reader."""

    zone: str
    mode: str
    url: str
    keep_alive: bool = False

    @property
    def writer(self) -> str:
        return f"{self.zone}-{self.mode}" + ("-keepalive" if self.keep_alive else "")

    def as_json(self) -> dict[str, Any]:
        fields: dict[str, Any] = {"zone": self.zone, "mode": self.mode, "url": self.url, "writer": self.writer}
        return fields | ({"keep_alive": True} if self.keep_alive else {})


@dataclass(frozen=True, slots=True)
class Access:
    """The settings for connecting to targets.

    ``timeout_sec`` limits a whole request, including the connect. ``servers`` are DNS servers; if there are none, the
    system resolver is used.
    """

    token: str | None
    tls: ssl.SSLContext | None
    timeout_sec: float
    servers: tuple[NameServer, ...] = ()

    def lookup(self) -> Lookup:
        """Create a separate resolver for each client, because resolvers are not thread-safe."""
        return Resolver(self.servers) if self.servers else system_lookup


@dataclass(frozen=True, slots=True)
class RunOptions:
    """The options of `holdfast probe run`.

    ``rate`` and ``read_rate`` are requests per second for each target. A ``duration_sec`` of 0 runs until a signal
    arrives. ``realtime`` requests real-time scheduling.
    """

    targets: tuple[Target, ...]
    access: Access
    rate: float
    read_rate: float
    duration_sec: float
    prefix: str
    value_bytes: int
    out: Path
    realtime: bool = False
    lock_and_counter: bool = False
    keep_alive: bool = False
    lost_zone: str | None = None
    fallbacks: tuple[Target, ...] = ()
    handover: bool = True

    def survivors(self, mode: str) -> list[Target]:
        return [t for t in self.targets if t.mode == mode and t.zone != self.lost_zone]

    def fallback_url(self, mode: str) -> str:
        return next(t.url for t in (*self.fallbacks, *self.survivors(mode)) if t.mode == mode)


def parse_fallback(text: str) -> Target:
    """Parse a --fallback argument: ``mode=url``."""
    mode, _, url = text.partition("=")
    return checked("fallback", mode, url, f"--fallback {text!r}")


def parse_target(text: str, default_mode: str) -> Target:
    """Parse a --target argument: ``zone=url`` or ``zone/mode=url``."""
    name, equals, url = text.partition("=")
    zone, _, mode = name.partition("/")
    if not equals:
        raise SettingsError(f"--target {text!r}: expected zone=url or zone/mode=url")
    return checked(zone, mode or default_mode, url, f"--target {text!r}")


def read_targets(path: Path) -> list[Target]:
    """Read the --targets file: a JSON list of ``{"zone", "mode", "url"}``."""
    where = f"--targets {path}"
    try:
        listed: Any = json.loads(read_given(path))
        return [checked(str(t["zone"]), str(t["mode"]), str(t["url"]), where) for t in listed]
    except OSError as error:
        raise SettingsError(f"{where}: cannot be read ({error.strerror}); give the path of a JSON file") from None
    except (ValueError, TypeError, KeyError):
        raise SettingsError(f'{where}: must be a JSON list of {{"zone", "mode", "url"}}') from None


def checked(zone: str, mode: str, url: str, where: str) -> Target:
    if not _ZONE.fullmatch(zone):
        raise SettingsError(f"{where}: the zone {zone!r} may only contain letters, digits, '_', '.' and '-'")
    if mode not in MODES:
        raise SettingsError(f"{where}: the mode must be cp or ap, got {mode!r}")
    try:
        Url.parse(url)
    except ValueError as error:
        raise SettingsError(f"{where}: invalid URL: {error}") from None
    return Target(zone, mode, url)


def check_targets(targets: list[Target]) -> tuple[Target, ...]:
    if not targets:
        raise SettingsError("no target given: use --target zone=url (repeatable) or --targets FILE")
    names = [t.writer for t in targets]
    double = next((n for n in names if names.count(n) > 1), None)
    if double is not None:
        raise SettingsError(f"the target {double} is given twice: give one URL per zone and mode")
    return tuple(targets)


def make_access(
    targets: tuple[Target, ...],
    ca_file: Path | None,
    token_file: Path | None,
    timeout: float,
    resolvers: Sequence[str] = (),
) -> Access:
    if not 0.05 <= timeout <= 60:
        raise SettingsError(f"--timeout is {timeout:g}: it must be 0.05 to 60 seconds")
    token = None
    if token_file is not None:
        try:
            token = read_given(token_file)
        except (OSError, ValueError):
            raise SettingsError(f"--token-file {token_file}: cannot be read; it must contain the token") from None
        if not token or not token.isascii() or not token.isprintable() or " " in token:
            raise SettingsError(f"--token-file {token_file}: the file must contain exactly one token")
    tls = None
    if any(t.url.startswith("https") for t in targets):
        try:
            tls = ssl.create_default_context(cafile=None if ca_file is None else str(ca_file))
        except (OSError, ValueError):
            raise SettingsError(f"--ca-file {ca_file}: expected a CA certificate in PEM format") from None
    elif ca_file is not None:
        raise SettingsError("--ca-file is given but no target uses https: use https:// URLs or omit it")
    return Access(token, tls, timeout, tuple(parse_server(text) for text in resolvers))


def parse_server(text: str) -> NameServer:
    try:
        return NameServer.parse(text)
    except ValueError:
        raise SettingsError(f"--resolver {text!r}: expected the DNS server's ADDRESS or ADDRESS:PORT") from None


def check_run(options: RunOptions) -> RunOptions:
    for name, rate in (("--rate", options.rate), ("--read-rate", options.read_rate)):
        if not 0 <= rate <= MAX_RATE:
            raise SettingsError(f"{name} is {rate:g}: it must be 0 to {MAX_RATE:g} per second")
    if options.rate == 0:
        raise SettingsError("--rate is 0: without writes there is nothing to read; give a rate above 0")
    if not 0 <= options.duration_sec <= 7 * 86400:
        raise SettingsError(f"--duration is {options.duration_sec:g}: it must be 0 (until a signal) to 604800 seconds")
    if not 0 <= options.value_bytes <= 1048576:
        raise SettingsError(f"--value-bytes is {options.value_bytes}: it must be 0 to 1048576")
    if options.lock_and_counter and all(t.mode != "cp" for t in options.targets):
        raise SettingsError("--lock-and-counter needs conditional writes: give a CP target")
    _check_lost_zone(options)
    longest = max(len(replace(t, keep_alive=options.keep_alive).writer) for t in options.targets) + 32
    if not options.prefix or len(options.prefix.encode()) + longest > MAX_KEY_BYTES or not options.prefix.isprintable():
        raise SettingsError("--prefix must be 1 to about 400 printable characters; the default is " + DEFAULT_PREFIX)
    if options.out.exists():
        raise SettingsError(f"--out {options.out} exists and will not be overwritten; choose another name")
    if not options.out.absolute().parent.is_dir():
        raise SettingsError(f"--out {options.out}: no such directory; create it first")
    return options


def _check_lost_zone(options: RunOptions) -> None:
    if options.fallbacks and not (options.lost_zone and options.keep_alive):
        raise SettingsError("--fallback needs --lost-zone and --keep-alive")
    if options.lost_zone is None:
        return
    for mode in {t.mode for t in options.targets}:
        if not {options.lost_zone} < {t.zone for t in options.targets if t.mode == mode}:
            raise SettingsError(f"--lost-zone {options.lost_zone}: give a {mode} target in that zone and in another")
