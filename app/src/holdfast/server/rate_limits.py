"""Rate limits: per token, or per client address for requests without a valid token. Of an IPv6 address its /64 counts,
for whoever has one address there has them all.

The library ``limits`` reads what is set and names the counters; ``rate_counts`` holds them, region-wide by way of the
nodes, and never keeps a request waiting. The two faces count apart.

Once a token's limit is used up, its requests with If-Match draw on a reserve of half that limit. A lock's holder sends
those and its waiters do not, so no number of waiters can keep it from renewing or releasing.
"""

from __future__ import annotations

import ipaddress
import math
import time

from limits import RateLimitItem, parse_many

from ..errors import RateLimited
from ..settings import Settings, Token
from .rate_counts import LimitCounts

UNLIMITED = "unlimited"
#: The second part of each counter's name. It stays, as instances of older releases count in the same counters.
SCOPE = "global"


def network_of(address: str) -> str:
    """What of ``address`` tells one client from another: all of IPv4, the /64 network of IPv6."""
    if ":" not in address:
        return address
    try:
        whole = ipaddress.IPv6Address(address)
    except ValueError:
        return address
    if whole.ipv4_mapped is not None:
        return str(whole.ipv4_mapped)
    return f"{ipaddress.IPv6Address(int(whole) >> 64 << 64)}/64"


#: (counter's name, seconds of its window, what it may come to), the shortest window first.
Limits = tuple[tuple[str, int, int], ...]


class Check:
    """Counts a request, and refuses it beyond its client's limit."""

    def __init__(self, settings: Settings, counts: LimitCounts) -> None:
        self._counts = counts
        self._default = _parse(settings.rate_limits)
        own = {t.name: self._default if t.rate_limit is None else _parse(t.rate_limit) for t in settings.tokens}
        self._of_tokens = {name: _limits(items, f"token:{name}") for name, items in own.items()}
        self._reserves = {
            name: tuple((counter, seconds, most // 2) for counter, seconds, most in _limits(items, f"reserve:{name}"))
            for name, items in own.items()
        }

    def __call__(self, token: Token | None, address: str, may_use_reserve: bool = False) -> None:
        """Raises RateLimited, with the seconds until the request could be admitted."""
        if token is None:
            limits = _limits(self._default, f"address:{network_of(address)}")
        else:
            limits = self._of_tokens[token.name]
        wait = self._count(limits)
        if wait and token is not None and may_use_reserve:
            wait = min(wait, self._count(self._reserves[token.name]))
        if wait:
            error = RateLimited("rate limit exceeded for this client", wait)
            error.details = {"limits": [{"requests": most, "seconds": seconds} for _, seconds, most in limits]}
            raise error

    def _count(self, limits: Limits) -> int:
        """0 if the request is within the limits, else the seconds until the exceeded window ends."""
        for name, seconds, most in limits:
            if self._counts.add(name, seconds) > most:
                return max(1, math.ceil(self._counts.ends(name) - time.time()))
        return 0


def _limits(items: tuple[RateLimitItem, ...], who: str) -> Limits:
    return tuple((item.key_for(who, SCOPE), item.get_expiry(), item.amount) for item in items)


def _parse(text: str) -> tuple[RateLimitItem, ...]:
    """The shortest window first; none for ``unlimited``."""
    return () if text == UNLIMITED else tuple(sorted(parse_many(text)))
