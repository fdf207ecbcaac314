"""Replaces public addresses by the private ones that a host behind the same NAT gateway must use."""

from collections.abc import Iterable, Mapping


def dns_failover_routed(addresses: Iterable[str], routes: Mapping[str, str]) -> list[str]:
    return [routes.get(address, address) for address in addresses]


FILTERS = {"dns_failover_routed": dns_failover_routed}
