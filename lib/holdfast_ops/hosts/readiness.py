"""Checks a host's containers after a change.

Each filter returns one line per problem, and none if the run may continue.
"""

import re
from collections.abc import Sequence

from holdfast.nodes.voting import WhyNot
from holdfast.region.status_json import NodeStatus, RegionStatus, load_votes

from ..results import Result, stdout_json


def node_problems(result: Result, names: Sequence[str]) -> list[str]:
    """The nodes that are not back in service, according to `holdfast region status`.

    Only an active region's nodes must vote. They may still await verification, which can take long: the check
    before the next outage waits for it.
    """
    status: RegionStatus | None = stdout_json(result)
    problems = []
    for name in names:
        node: NodeStatus = status.get("nodes", {}).get(name, {}) if status else {}
        if not status or not node.get("reachable"):
            problems.append(f"{name} is unreachable")
        elif node["role"] == "replica":
            if node["link"] != "up":
                problems.append(f"{name} is still syncing from its primary")
        elif status.get("serving_epoch") and (votes := load_votes(status)).why_not.get(name) != WhyNot.UNVERIFIED:
            problems += votes.explain([name])
    return problems


def container_problems(result: Result, names: Sequence[str], stopped: bool) -> list[str]:
    """The containers in the wrong state, according to `holdfast slow`.

    For replicators, and in a standby region, running is enough.
    """
    report = stdout_json(result) or {}
    problems = []
    for name in names:
        state = report.get("states", {}).get(name, "gone")
        serves = report.get("serves", True) and not name.startswith("app_replicate")
        in_service = state in ("ready", "votes") or (state == "runs" and not serves)
        if not (state == "stopped" if stopped else in_service):
            problems.append(f"{name} is {'not ready yet' if state == 'runs' else state}")
    return problems


def instance_problems(listing: Sequence[str], names: Sequence[str], version: str) -> list[str]:
    """The app instances that are unhealthy or on another version.

    `listing` has a line "NAME VERSION STATUS" per container.
    """
    lines = {line.partition(" ")[0]: line for line in listing}
    return [
        f"{name} is not a healthy container of version {version}: {lines.get(name, 'not found')}"
        for name in names
        if not re.match(rf"\S+ {re.escape(version)} Up .*\(healthy\)", lines.get(name, ""))
    ]


FILTERS = {
    "node_problems": node_problems,
    "container_problems": container_problems,
    "instance_problems": instance_problems,
}
