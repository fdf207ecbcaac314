"""All settings, read once from the environment and from secret files into frozen dataclasses.

A bad or missing setting aborts startup with a one-line ``SettingsError`` that names it and gives the fix.
A field declared with ``setting`` needs no loading code, and its Ansible variable is generated: see CONTRIBUTING.md.
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, fields, replace
from pathlib import Path
from typing import Any

from . import __version__
from .addresses import Address as Address
from .addresses import parse_address, parse_changing, parse_nodes, parse_peers
from .errors import BadKey, SettingsError
from .given_text import read as read_given
from .keys import check_key

_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]{0,62}")
_PLACEHOLDER = re.compile(r"<.*>|(change[-_ ]?me|secret|password|example|default|test|todo|x+)[0-9!]*", re.I)
ROLES = ("read", "write", "admin")
LOG_LEVELS = ("DEBUG", "INFO", "WARNING", "ERROR")
MIN_SECRET_KEY = 32
MIN_PASSWORD = 16
TOMBSTONE_GRACE_SEC = 86_400
EXPIRY_GRACE_SEC = 1800
DEFAULT_LISTEN = "0.0.0.0:8000"
#: The Redis client name of every process that has a witness, and therefore serves only under a lease.
LEASED = "holdfast-leased"
#: The largest NETWORK_TIMEOUT_SEC allowed with a witness. A lease must outlast a timed-out poll of the standby plus a
#: poll of the witness.
MAX_LEASED_TIMEOUT_SEC = 2
#: Seconds of writes that an automatic failover can lose on top of the detection time: one lease, plus the heartbeat and
#: poll intervals.
TAKEOVER_LOSS_SEC = 9
#: The newest data format that this release understands. Data in this format is preserved even if DATA_FORMAT is lower.
MAX_DATA_FORMAT = 2


@dataclass(frozen=True, slots=True)
class Setting:
    """An environment variable with a default.

    - ``allowed``: a number's lowest and highest value, or a string's choices.
    - ``variable``: the variable of role app that sets it, if any. It has the type of ``default``.
    - ``spec``: where that variable's argument spec differs from this declaration.
    - ``versioned``: whether the variable is part of a version, and so restored by a rollback. If not, add it to the
      role's Compose template by hand.
    """

    name: str
    default: Any
    allowed: tuple[Any, ...] = ()
    variable: str = ""
    spec: Mapping[str, Any] = field(default_factory=dict)
    versioned: bool = True


#: Every declared setting, by name.
DECLARED: dict[str, Setting] = {}


def setting(name: str, default: Any, allowed: tuple[Any, ...] = (), variable: str = "", **options: Any) -> Any:
    """Declare a bool, int, float or str field that is read from the environment. See ``Setting`` for the arguments."""
    DECLARED[name] = Setting(name, default, allowed, variable, **options)
    return field(default=default, metadata={"setting": DECLARED[name]})


@dataclass(frozen=True, slots=True)
class Token:
    """An API token as configured: only its SHA-256 is known. ``rate_limit`` None means the default, and
    ``prefixes`` None means every key."""

    name: str
    role: str
    sha256: str
    rate_limit: str | None
    prefixes: tuple[str, ...] | None = None


@dataclass(frozen=True, slots=True)
class RedisAccess:
    """Credentials and TLS settings for all nodes. Turn ``tls`` off only on a single machine's private network."""

    username: str
    password: str
    tls: bool
    ca_file: str
    cert_file: str
    key_file: str
    client_name: str = ""


@dataclass(frozen=True, slots=True, kw_only=True)
class NodeSettings:
    """Settings for any command that connects to the nodes."""

    region: str
    nodes: Mapping[str, Address]
    peers: Mapping[str, Address] = field(default_factory=dict)
    peer_region: str = ""
    witness: Address | None = None
    #: Nodes that are joining or leaving. The membership recorded on the nodes decides whether they count towards a
    #: quorum.
    changing: frozenset[str] = frozenset()
    network_timeout_sec: float = setting("NETWORK_TIMEOUT_SEC", 1.0, (0.05, 60), "app_network_timeout_seconds")
    max_clock_drift_ms: int = setting("MAX_CLOCK_DRIFT_MS", 500, (1, 3_600_000), "app_max_clock_drift_ms")
    tombstone_grace_sec: float = setting("TOMBSTONE_GRACE_SEC", TOMBSTONE_GRACE_SEC, (0.1, 31_536_000))
    #: The grace period before expired values are garbage-collected. At most ``tombstone_grace_sec``.
    expiry_grace_sec: float = setting(
        "EXPIRY_GRACE_SEC", EXPIRY_GRACE_SEC, (0.1, 31_536_000), "app_expiry_grace_seconds"
    )
    #: The newest format that this process may create. 1 keeps a rollback to older releases safe.
    data_format: int = setting("DATA_FORMAT", 1, (1, MAX_DATA_FORMAT))
    redis: RedisAccess

    @property
    def formats(self) -> dict[str, int]:
        """The active and the newest supported data format, as health checks and metrics report them."""
        return {"data_format": self.data_format, "max_data_format": MAX_DATA_FORMAT}

    def only(self, names: Collection[str]) -> NodeSettings:
        """A copy restricted to these nodes and their counterparts in the other region."""
        nodes, peers = ({n: at for n, at in each.items() if n in names} for each in (self.nodes, self.peers))
        return replace(self, nodes=nodes, peers=peers)

    def refuse_unknown(self, option: str, names: Iterable[str]) -> None:
        """Raises SettingsError for the first name that NODES does not have."""
        if unknown := [name for name in names if name not in self.nodes and name not in self.changing]:
            raise SettingsError(f"{option} {unknown[0]}: unknown node; NODES lists {', '.join(self.nodes)}")


@dataclass(frozen=True, slots=True, kw_only=True)
class Settings(NodeSettings):
    """Additional settings for `serve` and `replicate`. ``local_node`` is optional in CP mode."""

    mode: str
    listen: Address
    zone: str
    local_node: str
    max_staleness_ms: int = setting("MAX_STALENESS_MS", 5000, (1, 86_400_000), "app_max_staleness_ms")
    max_value_bytes: int = setting("MAX_VALUE_BYTES", 1_048_576, (1, 67_108_864), "app_max_value_bytes")
    log_level: str = setting(
        "LOG_LEVEL", "INFO", (*LOG_LEVELS, "CRITICAL"), "app_log_level", spec={"choices": LOG_LEVELS}
    )
    breaker_threshold: int = setting("CIRCUIT_BREAKER_THRESHOLD", 5, (1, 10_000), "app_circuit_breaker_threshold")
    breaker_window_sec: float = setting(
        "CIRCUIT_BREAKER_WINDOW_SEC", 10, (0.1, 3600), "app_circuit_breaker_window_seconds"
    )
    breaker_probe_sec: float = setting("CIRCUIT_BREAKER_PROBE_SEC", 2, (0.05, 3600))
    rate_limits: str = setting("RATE_LIMITS", "1000 per hour;100 per minute", variable="app_rate_limits")
    trusted_proxy_count: int = setting("TRUSTED_PROXY_COUNT", 1, (0, 10))
    workers: int = setting("WORKERS", 1, (1, 32), "app_workers")
    requests_at_once: int = setting("REQUESTS_AT_ONCE", 64, (1, 4096))
    drain_sec: float = setting("DRAIN_SEC", 5, (0, 600), "app_drain_seconds")
    audit_pseudonymise: bool = setting(
        "AUDIT_PSEUDONYMISE", False, variable="app_audit_pseudonymise", spec={"default": True}
    )
    outbox_max_entries: int = setting("OUTBOX_MAX_ENTRIES", 1_000_000, (1, 1_000_000_000))
    outbox_max_bytes: int = setting("OUTBOX_MAX_BYTES", 268_435_456, (65_536, 1 << 50), "app_outbox_max_bytes")
    divergence_check_sec: float = setting("DIVERGENCE_CHECK_SEC", 60, (0.5, 86_400))
    secret_key: str
    #: As of startup. Requests are authenticated by ``server.token_file``, which rereads them from ``secrets_dir``.
    tokens: tuple[Token, ...]
    secrets_dir: str
    secret_key_previous: str = ""
    session_ttl_sec: int = setting("SESSION_TTL_SEC", 3600, (60, 86_400))
    release: str = ""
    #: 0 means the container's limit.
    memory_limit_bytes: int = setting("MEMORY_LIMIT_BYTES", 0, (0, 1 << 50))
    tfstate: bool = setting("TFSTATE", False, variable="app_tfstate", versioned=False)

    @property
    def secret_keys(self) -> tuple[str, ...]:
        """The signing key, followed by the previous key if its signatures are still accepted."""
        return (self.secret_key, self.secret_key_previous) if self.secret_key_previous else (self.secret_key,)

    @property
    def version(self) -> str:
        """The package version, followed by RELEASE, which identifies the deployed image and settings."""
        return "-".join(filter(None, (__version__, self.release)))

    @property
    def node_names(self) -> tuple[str, ...]:
        return tuple(self.nodes)


@dataclass(frozen=True, slots=True, kw_only=True)
class HostSettings(NodeSettings):
    """Settings for commands that promote this host's nodes.

    ``host_directory`` is where the host's /etc/holdfast is mounted.
    """

    local_nodes: tuple[str, ...]
    host_directory: Path


@dataclass(frozen=True, slots=True, kw_only=True)
class AgentSettings(HostSettings):
    """Additional settings for the failover agent."""

    listen: Address
    zone: str
    detection_sec: float = setting(
        "FAILOVER_DETECTION_SEC", 6, (4, 3600), "app_failover_detection_seconds", versioned=False
    )
    rpo_sec: float = setting("FAILOVER_RPO_SEC", 300, (0, 31_536_000), "app_failover_rpo_seconds", versioned=False)
    records_directory: Path
    password_file: Path


class _Env:
    """Typed access to environment variables. Raises SettingsError at the first invalid one."""

    def __init__(self, env: Mapping[str, str]) -> None:
        self._env = env

    def text(self, name: str, default: str | None = None, fix: str = "") -> str:
        value = self._env.get(name, "").strip()
        if value:
            return value
        if default is None:
            raise SettingsError(f"{name} is not set: {fix}")
        return default

    def choice(self, name: str, choices: tuple[str, ...], default: str | None = None) -> str:
        value = self.text(name, default, f"set it to one of {', '.join(choices)}")
        if value not in choices:
            raise SettingsError(f"{name} is {value!r}: set it to one of {', '.join(choices)}")
        return value

    def number(self, name: str, default: float, low: float, high: float) -> float:
        raw = self.text(name, str(default))
        try:
            value = float(raw)
        except ValueError:
            raise SettingsError(f"{name} is {raw!r}: set it to a number from {low:g} to {high:g}") from None
        if not low <= value <= high:
            raise SettingsError(f"{name} is {raw}: set it to a number from {low:g} to {high:g}")
        return value

    def whole(self, name: str, default: int, low: int, high: int) -> int:
        value = self.number(name, default, low, high)
        if value != int(value):
            raise SettingsError(f"{name} is {value:g}: set it to a whole number from {low} to {high}")
        return int(value)

    def switch(self, name: str, default: str) -> bool:
        return self.choice(name, ("on", "off"), default) == "on"

    def value(self, declared: Setting, annotation: object) -> Any:
        name, default, allowed = declared.name, declared.default, declared.allowed
        if annotation == "bool":
            return self.switch(name, "on" if default else "off")
        if annotation == "str":
            return self.choice(name, allowed, default) if allowed else self.text(name, default)
        return (self.whole if annotation == "int" else self.number)(name, default, *allowed)

    def values(self, kind: type[NodeSettings], base: NodeSettings | None = None) -> dict[str, Any]:
        """The fields of ``kind`` that are declared with ``setting``, and those that it inherits from ``base``."""
        own = {each.name: self.value(each.metadata["setting"], each.type) for each in fields(kind) if each.metadata}
        return own | {each.name: getattr(base, each.name) for each in fields(base)} if base else own

    def name(self, name: str) -> str:
        value = self.text(name, None, "set it to the name used in this deployment's inventory")
        if not _NAME.fullmatch(value):
            raise SettingsError(f"{name} is {value!r}: use letters, digits, '.', '_' and '-' (at most 63)")
        return value

    def address(self, name: str, default: str) -> Address:
        return parse_address(name, self.text(name, default))


def read_secret(directory: str, name: str, min_length: int, fix: str) -> str:
    """Read and validate a secret file, stripping surrounding whitespace. Errors never include the secret."""
    path = Path(directory) / name
    try:
        value = read_given(path)
    except FileNotFoundError:
        raise SettingsError(f"secret {name} is missing: create {path}; {fix}") from None
    except (OSError, UnicodeDecodeError) as error:
        raise SettingsError(
            f"secret {name} cannot be read ({type(error).__name__}): {path} must be a text file that this process's "
            "user can read"
        ) from None
    if not value:
        raise SettingsError(f"secret {name} is empty: {fix}")
    if _PLACEHOLDER.fullmatch(value):
        raise SettingsError(f"secret {name} is a placeholder: {fix}")
    if len(value) < min_length:
        raise SettingsError(f"secret {name} is shorter than {min_length} characters: {fix}")
    return value


def read_previous_key(directory: str) -> str:
    """The key before the last rotation, whose signatures are still accepted; "" if there is no such file."""
    if not (Path(directory) / "secret_key_previous").exists():
        return ""
    return read_secret(directory, "secret_key_previous", MIN_SECRET_KEY, "put the old secret_key in it, or delete it")


def read_tokens(directory: str) -> str:
    return read_secret(directory, "api_tokens", 2, "write a JSON list of {name, role, sha256}")


def parse_tokens(text: str) -> tuple[Token, ...]:
    fix = "write a JSON list of {name, role, sha256}; `holdfast hash-token` prints the sha256"
    try:
        items: Any = json.loads(text)
    except ValueError as error:
        where = f" (line {error.lineno}: {error.msg})" if isinstance(error, json.JSONDecodeError) else ""
        raise SettingsError(f"secret api_tokens is not valid JSON{where}: {fix}") from None
    if not isinstance(items, list) or not items:
        raise SettingsError(f"secret api_tokens contains no tokens: {fix}")
    tokens: list[Token] = []
    for number, item in enumerate(items, 1):
        where = f"secret api_tokens, entry {number}"
        if not isinstance(item, dict):
            raise SettingsError(f"{where} is not an object: {fix}")
        unknown = set(item) - {"name", "role", "sha256", "rate_limit", "prefixes"}
        if unknown:
            raise SettingsError(f"{where} has an unknown field {sorted(unknown)[0]!r}: {fix}")
        name, role, digest = item.get("name"), item.get("role"), item.get("sha256")
        rate = item.get("rate_limit")
        if not isinstance(name, str) or not _NAME.fullmatch(name):
            raise SettingsError(f"{where} has no valid name: use letters, digits, '.', '_' and '-'")
        if role not in ROLES:
            raise SettingsError(f"{where} ({name}) has an unknown role {role!r}: use one of {', '.join(ROLES)}")
        if not isinstance(digest, str) or not re.fullmatch(r"[0-9a-f]{64}", digest):
            raise SettingsError(f"{where} ({name}) needs a sha256 of 64 hex digits: `holdfast hash-token` prints it")
        if rate is not None:
            check_rate_limits(where, rate)
        if any(t.name == name or t.sha256 == digest for t in tokens):
            raise SettingsError(f"{where} ({name}) has the same name or token as another entry: both must be unique")
        prefixes = _prefixes(f"{where} ({name})", item["prefixes"]) if "prefixes" in item else None
        tokens.append(Token(name, role, digest, rate, prefixes))
    return tuple(tokens)


def _prefixes(where: str, given: object) -> tuple[str, ...]:
    """Validate a token's ``prefixes``.

    Null is rejected: YAML yields it for a list whose items were all removed, and that must not grant access to every
    key.
    """
    hint = 'write a list such as ["billing/"], or omit the field to allow every key'
    if not isinstance(given, list) or not given or not all(isinstance(prefix, str) for prefix in given):
        raise SettingsError(f"{where} has invalid prefixes: {hint}")
    try:
        return tuple(check_key(prefix, what="a prefix") for prefix in given)
    except (BadKey, UnicodeEncodeError) as error:
        raise SettingsError(f"{where} has invalid prefixes ({error}): {hint}") from None


def check_rate_limits(where: str, text: object) -> str:
    """Return ``text`` if it is ``unlimited`` or like "1000 per hour;100 per minute". Otherwise raise SettingsError."""
    one = r"\s*[1-9][0-9]*\s+per\s+(?:[1-9][0-9]*\s+)?(?:second|minute|hour|day)s?\s*"
    if isinstance(text, str) and (text == "unlimited" or re.fullmatch(rf"{one}(?:;{one})*", text)):
        return text
    raise SettingsError(
        f"{where} has an invalid rate limit {text!r}: use 'unlimited' or '1000 per hour;100 per minute'"
    )


def _readable_file(env: _Env, name: str) -> str:
    path = env.text(name, None, "set it to the PEM file, or set REDIS_TLS=off on a single machine's private network")
    try:
        Path(path).read_bytes()
    except OSError as error:
        raise SettingsError(
            f"{name} points to {path}, which cannot be read ({type(error).__name__}): mount the file so that this "
            "process's user can read it"
        ) from None
    return path


def load_redis(environ: Mapping[str, str]) -> RedisAccess:
    env = _Env(environ)
    tls = env.switch("REDIS_TLS", "on")
    password = read_secret(
        env.text("SECRETS_DIR", "/run/secrets"),
        env.text("REDIS_PASSWORD_SECRET", "redis_password"),
        MIN_PASSWORD,
        "generate one with: openssl rand -hex 32",
    )
    files = [_readable_file(env, f"REDIS_TLS_{part}_FILE") if tls else "" for part in ("CA", "CERT", "KEY")]
    access = RedisAccess(env.text("REDIS_USERNAME", "service"), password, tls, *files)
    return replace(access, client_name=LEASED) if env.text("WITNESS", "") else access


def load_nodes(environ: Mapping[str, str]) -> NodeSettings:
    """Load the settings for connecting to the nodes. Raises SettingsError."""
    env = _Env(environ)
    nodes = parse_nodes(env.text("NODES", None, "list every node of the region as name=host:port,..."))
    values = env.values(NodeSettings)
    values["expiry_grace_sec"] = min(values["expiry_grace_sec"], values["tombstone_grace_sec"])
    return NodeSettings(
        **values,
        region=env.name("REGION"),
        nodes=nodes,
        peers=parse_peers(env.text("PEER_NODES", ""), nodes),
        peer_region=env.text("PEER_REGION", ""),
        witness=env.address("WITNESS", "") if env.text("WITNESS", "") else None,
        changing=parse_changing(env.text("CHANGING_NODES", ""), nodes),
        redis=load_redis(environ),
    )


def load(environ: Mapping[str, str]) -> Settings:
    """Everything `serve` and `replicate` need. Raises SettingsError."""
    env = _Env(environ)
    mode = env.choice("APP_MODE", ("cp", "ap"))
    base = load_nodes(environ)
    local = env.text("LOCAL_NODE", "" if mode == "cp" else None, "AP mode needs the name of this zone's node")
    if local and local not in base.nodes:
        raise SettingsError(f"LOCAL_NODE is {local!r}, which NODES does not list: use one of {', '.join(base.nodes)}")
    if base.witness and not base.peers:
        raise SettingsError("WITNESS is set, but PEER_NODES is empty: automatic failover needs a standby region")
    if base.witness and base.network_timeout_sec > MAX_LEASED_TIMEOUT_SEC:
        raise SettingsError(f"NETWORK_TIMEOUT_SEC is too long to renew a lease: use {MAX_LEASED_TIMEOUT_SEC} or less")
    secrets_dir = env.text("SECRETS_DIR", "/run/secrets")
    values = env.values(Settings, base)
    check_rate_limits("RATE_LIMITS", values["rate_limits"])
    return Settings(
        **values,
        mode=mode,
        listen=env.address("LISTEN", DEFAULT_LISTEN),
        zone=env.name("ZONE"),
        local_node=local,
        secret_key=read_secret(secrets_dir, "secret_key", MIN_SECRET_KEY, "generate one with: openssl rand -hex 32"),
        tokens=parse_tokens(read_tokens(secrets_dir)),
        secrets_dir=secrets_dir,
        secret_key_previous=read_previous_key(secrets_dir),
        release=env.name("RELEASE") if environ.get("RELEASE", "").strip() else "",
    )


def load_host(environ: Mapping[str, str]) -> HostSettings:
    """Load the settings for commands that promote this host's nodes. Raises SettingsError."""
    env, base = _Env(environ), load_nodes(environ)
    for name in ("PEER_NODES", "PEER_REGION"):
        env.text(name, None, "this command needs a second region")
    local = tuple(env.text("LOCAL_NODES", None, "list the nodes on this host").split(","))
    base.refuse_unknown("LOCAL_NODES", local)
    return HostSettings(
        **env.values(HostSettings, base),
        local_nodes=local,
        host_directory=Path(env.text("HOST_DIR", "/host")),
    )


def load_agent(environ: Mapping[str, str]) -> AgentSettings:
    """Load the failover agent's settings. Raises SettingsError."""
    env = _Env(environ)
    env.text("WITNESS", None, "the failover agent needs a witness")
    values = env.values(AgentSettings, load_host(environ))
    detection, rpo = values["detection_sec"], values["rpo_sec"]
    if rpo < detection + TAKEOVER_LOSS_SEC:
        raise SettingsError(
            f"FAILOVER_RPO_SEC is {rpo:g}, so every takeover would be refused: use at least "
            f"{detection + TAKEOVER_LOSS_SEC:g}, or a shorter detection time"
        )
    return AgentSettings(
        **values,
        listen=env.address("LISTEN", DEFAULT_LISTEN),
        zone=env.name("ZONE"),
        records_directory=Path(env.text("RECORDS_DIR", "/records")),
        password_file=Path(
            env.text("SECRETS_DIR", "/run/secrets"), env.text("REDIS_PASSWORD_SECRET", "redis_password")
        ),
    )


def load_listen(environ: Mapping[str, str]) -> Address:
    """The listen address of the app instance in this container."""
    return _Env(environ).address("LISTEN", DEFAULT_LISTEN)


def load_pseudonymise(environ: Mapping[str, str]) -> bool:
    """Whether to show pseudonyms instead of keys, for commands that write no audit log."""
    return bool(_Env(environ).value(DECLARED["AUDIT_PSEUDONYMISE"], "bool"))


def load_audit(environ: Mapping[str, str]) -> tuple[str, bool]:
    """(secret key, whether to pseudonymise) for a command that writes the audit log."""
    env = _Env(environ)
    directory, fix = env.text("SECRETS_DIR", "/run/secrets"), "generate one with: openssl rand -hex 32"
    return read_secret(directory, "secret_key", MIN_SECRET_KEY, fix), load_pseudonymise(environ)
