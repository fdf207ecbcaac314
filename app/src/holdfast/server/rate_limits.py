"""Rate limits per token, or per client address without a valid token. An IPv6 /64 counts as one address, because one
client controls all of it.

The ``limits`` library parses the settings and names the counters. ``rate_counts`` stores them region-wide without ever
blocking a request. CP and AP are counted separately.

Once a token's limit is used up, its requests with If-Match draw on a reserve of half that limit. A lock's holder sends
If-Match and its waiters do not, so waiters can never keep the holder from renewing or releasing the lock.
"""

from __future__ import annotations

import functools
import ipaddress
import math
import time

from limits import RateLimitItem, parse_many

from ..errors import RateLimited
from ..settings import Settings, Token
from .rate_counts import LimitCounts

UNLIMITED = "unlimited"
#: The second part of each counter's name. Do not change it: instances of older releases share these counters.
SCOPE = "global"


def network_of(address: str) -> str:
    """The part of ``address`` that identifies a client: the whole IPv4 address, or the IPv6 /64 network."""
    if ":" not in address:
        return address
    try:
        whole = ipaddress.IPv6Address(address)
    except ValueError:
        return address
    if whole.ipv4_mapped is not None:
        return str(whole.ipv4_mapped)
    return f"{ipaddress.IPv6Address(int(whole) >> 64 << 64)}/64"


#: (counter name, window in seconds, maximum count), shortest window first.
Limits = tuple[tuple[str, int, int], ...]


class Check:
    """Counts a request, and refuses it beyond its client's limit."""

    def __init__(self, settings: Settings, counts: LimitCounts) -> None:
        self._counts = counts
        self._default = _parse(settings.rate_limits)
        self._of_token = functools.cache(self._limits_and_reserve)

    def __call__(self, token: Token | None, address: str, may_use_reserve: bool = False) -> None:
        """Count one request. If it is over the limit, raise RateLimited with the seconds until it could be admitted."""
        if token is None:
            limits = _limits(self._default, f"address:{network_of(address)}")
        else:
            limits, reserve = self._of_token(token.name, token.rate_limit)
        wait = self._count(limits)
        if wait and token is not None and may_use_reserve:
            wait = min(wait, self._count(reserve))
        if wait:
            error = RateLimited("rate limit exceeded for this client", wait)
            error.details = {"limits": [{"requests": maximum, "seconds": seconds} for _, seconds, maximum in limits]}
            raise error

    def is_low(self, token: Token) -> bool:
        """Whether the token is allowed less than one request a second, which a few waiters can use up."""
        limits, _reserve = self._of_token(token.name, token.rate_limit)
        return any(maximum < seconds for _, seconds, maximum in limits)

    def _limits_and_reserve(self, name: str, rate_limit: str | None) -> tuple[Limits, Limits]:
        items = self._default if rate_limit is None else _parse(rate_limit)
        reserve = ((counter, seconds, maximum // 2) for counter, seconds, maximum in _limits(items, f"reserve:{name}"))
        return _limits(items, f"token:{name}"), tuple(reserve)

    def _count(self, limits: Limits) -> int:
        """0 if the request is within the limits, else the seconds until the exceeded window ends."""
        for name, seconds, maximum in limits:
            if self._counts.add(name, seconds) > maximum:
                return max(1, math.ceil(self._counts.ends(name) - time.time()))
        return 0


def _limits(items: tuple[RateLimitItem, ...], who: str) -> Limits:
    return tuple((item.key_for(who, SCOPE), item.get_expiry(), item.amount) for item in items)


def _parse(text: str) -> tuple[RateLimitItem, ...]:
    """Parse a rate limit setting into its limits, shortest window first. Return () for ``unlimited``."""
    return () if text == UNLIMITED else tuple(sorted(parse_many(text)))
