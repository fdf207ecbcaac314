"""Reads the strings of a plain Redis with their TTLs. Sends only SCAN, PTTL and GET."""

import os
import re
import time
from collections.abc import Callable, Iterator
from itertools import islice
from typing import Any

from .export_file import MAX_TTL_SECONDS, BadFile, Record, key_fault

SCHEMES = ("redis://", "rediss://", "unix://")
#: Values in memory at once.
BATCH = 64


def read(url: str, prefix: str, skip: Callable[[str, str], None]) -> Iterator[Record]:
    """Calls `skip(key, why)` for each key that cannot be imported. A key may come twice. Raises BadFile."""
    try:
        import redis
    except ImportError:
        raise BadFile("importing from Redis needs its library. Run: pip install redis") from None
    try:
        options: dict[str, Any] = {"password": os.environ.get("REDISCLI_AUTH"), "socket_timeout": 30, "protocol": 2}
        with redis.Redis.from_url(url, **options) as source:
            names = source.scan_iter(match=re.sub(r"[\\*?\[\]]", r"\\\g<0>", prefix) + "*", count=1000)
            while batch := list(islice(names, BATCH)):
                pipeline = source.pipeline(transaction=False)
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
    except (redis.RedisError, ValueError) as error:
        raise BadFile(f"cannot read from Redis: {error}") from None
