"""Interprets the checks of a rollout that goes zone by zone."""

from collections.abc import Mapping, Sequence
from typing import Any


def zones_first(hosts: Sequence[str], checks: Sequence[Mapping[str, object]], at_once: object) -> list[str]:
    """The hosts that go before the others: those with an unverified change, then the broken ones.

    `checks` has each host's result of the module zone_checks. If `at_once` lists batch sizes, these rely on the
    inventory's order, so it is kept.
    """
    if isinstance(at_once, list):
        return []
    first = (
        host for why in ("unverified", "broken") for host, zone in zip(hosts, checks, strict=True) if zone.get(why)
    )
    return list(dict.fromkeys(first))


def passed_connections(results: Sequence[Mapping[str, Any]]) -> list[str]:
    """Names the answers of the module network_connect, in a loop over the connecting hosts."""
    return [f"{result['item']} reaches {target}" for result in results for target in result.get("answers", ())]


FILTERS = {"zones_first": zones_first, "passed_connections": passed_connections}
