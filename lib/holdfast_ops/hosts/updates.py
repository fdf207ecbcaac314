"""The filter `upkeep_chosen`: selects the hosts to update."""

from typing import TypedDict

#: How many package names the plan shows per host.
SHOWN_PACKAGES = 4


class PendingWork(TypedDict):
    packages: list[str]
    restart: str  # why the host needs a reboot, or empty
    begun: bool  # an interrupted run has left its marker here


class UpdatePlan(TypedDict):
    hosts: list[str]  # the hosts to update, in order
    lines: list[str]
    there: list[str]  # all reachable hosts
    goes_on: bool  # this resumes an interrupted run
    rest: str  # a sentence on the skipped hosts, or empty
    outages: list[list[str]]  # for upkeep_outages


def _line(host: str, todo: PendingWork, reboot: str) -> str:
    packages, parts = todo["packages"], []
    if packages:
        more = ", ..." if len(packages) > SHOWN_PACKAGES else ""
        parts.append(f"install {len(packages)} updates ({', '.join(packages[:SHOWN_PACKAGES])}{more})")
    if reboot == "true":
        parts.append("reboot")
    elif todo["restart"] and reboot != "false":
        parts.append(f"reboot ({todo['restart']})")
    elif packages and not reboot:
        parts.append("reboot if needed")
    return f"{host}: {'; '.join(parts) or 'return to service after an interrupted run'}"


def upkeep_chosen(todo: dict[str, PendingWork], reboot: str) -> UpdatePlan:
    """Selects the hosts to update.

    ``todo`` has each reachable host's pending work, in order. ``reboot`` is true, false, or empty for "only if needed".

    An interrupted run leaves markers on its unfinished hosts. If there are any, only those are selected: one may be out
    of service, and no other host may be drained until it is back. For the same reason, ``outages``, which Preflight
    checks, then has only the first.
    """
    begun = [host for host, one in todo.items() if one["begun"]]
    needs = [
        host
        for host, one in todo.items()
        if one["packages"] or reboot == "true" or (one["restart"] and reboot != "false")
    ]
    hosts = begun or needs
    lines = [_line(host, todo[host], reboot) for host in hosts]
    if hosts:
        lines.append("one host at a time: each is drained, and back in service before the next")
    rest = [host for host in todo if host not in hosts]
    done = f"{', '.join(rest)}: {'not part of the resumed run' if begun else 'nothing to do'}." if rest else ""
    outages = [[host] for host in begun[:1] or needs]
    return {
        "hosts": hosts,
        "lines": lines,
        "there": list(todo),
        "goes_on": bool(begun),
        "rest": done,
        "outages": outages,
    }


FILTERS = {"upkeep_chosen": upkeep_chosen}
