"""Decides whether a region drill may inject its fault, and describes what it will break. Pure: no I/O.

These checks add to the failover's own plan. That accepts any standby within the RPO, because in a disaster there is no
better one.
"""

from collections.abc import Mapping, Sequence
from typing import Any

from holdfast.region.plan import has_quorum
from holdfast.region.status_json import NodeStatus, RegionStatus

Record = Mapping[str, Any]
MAX_LAG_SECONDS = 5.0
#: Reasons for which an instance would stay unready after a promotion.
UNFIT_INSTANCE = ("draining", "log_blocked")


def _replica_problem(name: str, node: NodeStatus, accepted_seconds: float) -> str:
    lag = node.get("lag_seconds")
    if node.get("role") != "replica":
        return f"{name} is not a replica"
    if node.get("link") != "up" and not accepted_seconds:
        return f"{name} is not replicating"
    if lag is not None and lag > max(MAX_LAG_SECONDS, accepted_seconds):
        return f"{name} is {lag:.0f} s behind"
    return ""


def _reached_an_instance(response: Record) -> bool:
    body = response.get("json", {})
    return body.get("status") == "NOT_READY" and body.get("reason") not in UNFIT_INSTANCE


def drill_region_problems(
    status: RegionStatus,
    active: str,
    health: Sequence[Sequence[Record]],
    without: Sequence[str],
    accepted_seconds: float,
) -> list[str]:
    """Why the standby could not take over within seconds.

    `status` is its `holdfast region status`. `health` has, for each of its hosts, the edge's responses to GET /health
    in both modes.
    """
    problems = [
        _replica_problem(name, node, accepted_seconds) for name, node in status["nodes"].items() if name not in without
    ]
    if not accepted_seconds and not has_quorum(status["peers"], active):
        problems.append(f"it sees no quorum in {active}")
    if not any(all(map(_reached_an_instance, responses)) for responses in health):
        problems.append("none of its edges reaches a working instance of each mode")
    return [problem for problem in problems if problem]


def drill_region_steps(fault: str, active: str, standby: str, hosts: Sequence[str], can_power_on: bool) -> list[str]:
    """The plan that the operator confirms."""
    named = f"{active} ({', '.join(hosts)})"
    harm = {
        "power": f"POWER OFF {named}",
        "partition": f"CUT OFF {named} from its clients and all other hosts",
        "link": (
            f"CUT THE LINK from {named} to {standby} and the witness. Writes that it acknowledges from then on are LOST"
        ),
        "none": f"FENCE {named}",
    }
    if fault == "power" and not can_power_on:
        rollback = (
            "WARNING: drill_power_on_command is not set. "
            f"If the drill stops early, nothing serves until you power on {active}"
        )
    else:
        rollback = f"If the drill fails or is interrupted before the switch, {active} is brought back"
    return [
        harm[fault],
        (
            f"All requests fail until {standby} has taken over, and alerts are silenced. "
            "There is no standby until dr_failback or dr_follow"
        ),
        rollback,
    ]


FILTERS = {"drill_region_problems": drill_region_problems, "drill_region_steps": drill_region_steps}
