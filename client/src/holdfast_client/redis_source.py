"""Reads the strings of a Redis database or a whole Redis Cluster, with their TTLs. Sends only commands that read.

A cluster is read one primary at a time, without following redirections: SCAN can miss a key that moves, so resharding
is an error.
"""

import contextlib
import os
import re
import time
from collections.abc import Callable, Iterator
from itertools import islice
from typing import Any

from . import redis_url
from .export_file import MAX_TTL_SECONDS, BadFile, Record, key_fault
from .progress import say

#: How many values are fetched, and held in memory, at once.
BATCH = 64
CLUSTER_SLOTS = 16384
RESHARDING = (
    "the Redis Cluster's slots are moving, so keys could be missed. "
    "Import again once `redis-cli --cluster check` passes"
)
SINGLE_NODE = "or import from each primary with --single-node"

Skip = Callable[[str, str], None]


def read(url: str, prefix: str, single_node: bool, skip: Skip) -> Iterator[Record]:
    """Yield a record for each Redis string whose key starts with `prefix`.

    Calls `skip(key, why)` for each key that cannot be imported. SCAN may return a key twice. Raises BadFile.
    """
    redis_url.check(url)
    try:
        import redis
    except ImportError:
        raise BadFile("importing from Redis needs its library. Run: pip install redis") from None
    options: dict[str, Any] = {"password": os.environ.get("REDISCLI_AUTH"), "socket_timeout": 30}
    fix = ""

    def connect(**address: Any) -> Any:
        settings: dict[str, Any] = {**options, **address, "protocol": 2, "encoding": "utf-8"}
        pool = redis.ConnectionPool(**settings)
        connections.callback(pool.disconnect)
        return redis.Redis(connection_pool=pool)

    try:
        with contextlib.ExitStack() as connections:
            options |= redis.connection.parse_url(url)  # type: ignore[no-untyped-call]
            seed = connect()
            announced = None if single_node else _primary_addresses(seed)
            if announced is None:
                _warn_of_missing_keys(seed, options.get("db", 0))
                yield from _strings(seed, prefix, skip)
                return
            if options.pop("path", None):  # a Unix socket reaches only one node, so connect to the primaries over TCP
                del options["connection_class"]
            addresses = sorted({(host or options.get("host", "localhost"), port) for host, port in announced})
            say(
                "Reading a Redis Cluster from its primaries: "
                f"{', '.join(f'{host}:{port}' for host, port in addresses)}."
            )
            fix = f" Every primary must be readable at that address. Import again, {SINGLE_NODE}"
            primaries = [connect(host=host, port=port) for host, port in addresses]
            before = _ownership(primaries)
            for primary in primaries:
                yield from _strings(primary, prefix, skip)
            if _ownership(primaries) != before:
                raise BadFile(RESHARDING)
    except redis.exceptions.AskError:  # also catches MovedError, a subclass
        raise BadFile(f"this node is a replica, or {RESHARDING}" if single_node else RESHARDING) from None
    # The built-in exceptions come from URL parameters that redis-py rejects.
    except (redis.RedisError, ValueError, TypeError, OverflowError) as error:
        if isinstance(error, redis.AuthenticationError) and not fix:
            fix = " Give the password in REDISCLI_AUTH, and a user as redis://USER@HOST"
        # Drop the arguments that Redis echoes for an unknown command: for AUTH, they include the password.
        cause = str(error).partition(", with args beginning")[0]
        raise BadFile(f"cannot read from Redis: {cause.rstrip('.')}.{fix}") from None


def _optional(node: Any, *command: str) -> Any:
    """The reply, or None if the server lacks or forbids the command."""
    [reply] = node.pipeline(transaction=False).execute_command(*command).execute(raise_on_error=False)
    return None if isinstance(reply, Exception) else reply


def _primary_addresses(node: Any) -> set[tuple[str, int]] | None:
    """Return the (host, port) of each primary, or None if `node` is not in a cluster.

    An empty host means the same host as `node`.
    """
    ranges = _optional(node, "CLUSTER", "SLOTS")
    if ranges is not None:
        return {((primary[0] or b"").decode(), primary[1]) for _, _, primary, *_ in ranges}
    hello = _optional(node, "HELLO", "2") or []  # fall back on HELLO, which no ACL can forbid
    if b"cluster" in hello:
        raise BadFile(f"this is a Redis Cluster. Allow the user CLUSTER SLOTS and CLUSTER NODES, {SINGLE_NODE}")
    if b"sentinel" in hello:
        raise BadFile("this is a Redis Sentinel, which has no keys. Give the address of its primary")
    return None


def _ownership(primaries: list[Any]) -> list[list[bytes]]:
    """Return the slot ranges that each primary reports for itself.

    Raises BadFile if a slot is unassigned or migrating.
    """
    lines = [line.split() for node in primaries for line in node.execute_command("CLUSTER", "NODES").splitlines()]
    owned = [fields[8:] for fields in lines if b"myself" in fields[2]]
    ranges = [each.split(b"-") for ranges in owned for each in ranges]
    if any(ends[0].startswith(b"[") for ends in ranges):
        raise BadFile(RESHARDING)
    if sum(int(ends[-1]) - int(ends[0]) + 1 for ends in ranges) != CLUSTER_SLOTS:
        raise BadFile(
            f"the Redis Cluster's primaries do not cover all slots. Run `redis-cli --cluster check`, {SINGLE_NODE}"
        )
    return owned


def _warn_of_missing_keys(node: Any, database: int) -> None:
    info = _optional(node, "INFO")
    if info is None:
        say(
            f"Warning: reading only database {database}. "
            "INFO is not allowed, so it is unknown whether others have keys."
        )
        return
    others = [
        f"{name} ({info[name]['keys']:,} keys)"
        for name in info
        if re.fullmatch(r"db\d+", name) and name != f"db{database}"
    ]
    if others:
        say(
            f"Warning: reading only database {database}, and leaving out {', '.join(others)}. "
            "Import each with redis://HOST:PORT/DB."
        )
    if info.get("master_link_status") == "down":
        say("Warning: this replica is disconnected from its primary, so keys may be missing or outdated.")


def _strings(node: Any, prefix: str, skip: Skip) -> Iterator[Record]:
    names = node.scan_iter(match=re.sub(r"[\\*?\[\]]", r"\\\g<0>", prefix) + "*", count=1000)
    while batch := list(islice(names, BATCH)):
        pipeline = node.pipeline(transaction=False)
        for name in batch:
            pipeline.pttl(name)
            pipeline.get(name)
        now, replies = time.time() * 1000, pipeline.execute(raise_on_error=False)
        for name, ttl_ms, value in zip(batch, replies[::2], replies[1::2], strict=True):
            key = name.decode(errors="surrogateescape")
            if isinstance(value, Exception) and "WRONGTYPE" in str(value):
                skip(key, "not a string")
            elif errors := [reply for reply in (ttl_ms, value) if isinstance(reply, Exception)]:
                raise errors[0]
            elif fault := key_fault(key) or ("its TTL is over ten years" if ttl_ms > MAX_TTL_SECONDS * 1000 else ""):
                skip(key, fault)
            elif value is not None and ttl_ms != -2:  # else it has expired or was deleted since the scan
                yield Record(key, value, None if ttl_ms == -1 else now + ttl_ms)
