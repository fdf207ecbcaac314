"""Interprets the checks of a rollout that goes zone by zone."""

from collections.abc import Mapping, Sequence
from typing import Any

#: The states of an edge that refuses clients on purpose. See the module zone_checks.
CLOSED = ("standby", "fenced")
MODES = ("CP", "AP")


def zones_first(hosts: Sequence[str], checks: Sequence[Mapping[str, object]], at_once: object) -> list[str]:
    """The hosts that go before the others: those with an unverified change, then the broken ones.

    `checks` has each host's result of the module zone_checks. If `at_once` lists batch sizes, these rely on the
    inventory's order, so it is kept.
    """
    if isinstance(at_once, list):
        return []
    first = (
        host for why in ("unverified", "failing") for host, zone in zip(hosts, checks, strict=True) if zone.get(why)
    )
    return list(dict.fromkeys(first))


def passed_connections(results: Sequence[Mapping[str, Any]]) -> list[str]:
    """Names the answers of the module network_connect, in a loop over the connecting hosts."""
    return [f"{result['item']} reaches {target}" for result in results for target in result.get("answers", ())]


def host_problems(checks: Mapping[str, Any], differences: Sequence[Mapping[str, Any]], is_zone: bool) -> list[str]:
    """Why a deployment has not succeeded on a host, as sentences with the causes first."""
    problems = [one["what"] + (f" Run there: {one['fix']}." if one["fix"] else "") for one in differences]
    edge = checks["edge"] or dict.fromkeys(MODES if is_zone else (), "Docker has none of its containers")
    if down := [f"{mode}: {state}" for mode, state in edge.items() if state not in ("ready", *CLOSED)]:
        problems.append(f"Its edge does not serve {'; '.join(down)}.")
        if checks["failing"]:
            problems.append(f"These checks fail: {'; '.join(checks['failing'])}.")
    return problems


def unserved_modes(results: Sequence[Mapping[str, Any]]) -> list[str]:
    """The modes that no zone serves, given the results of the module zone_checks."""
    return [mode for mode in MODES if not any(one.get("edge", {}).get(mode) == "ready" for one in results)]


FILTERS = {
    "zones_first": zones_first,
    "passed_connections": passed_connections,
    "host_problems": host_problems,
    "unserved_modes": unserved_modes,
}
