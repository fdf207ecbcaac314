"""Which hosts an update goes through."""

from __future__ import annotations

from typing import Any

#: So many packages are named; all are counted.
NAMED = 4


def _line(host: str, todo: dict[str, Any], reboot: str) -> str:
    packages, parts = todo["packages"], []
    if packages:
        more = ", ..." if len(packages) > NAMED else ""
        parts.append(f"install {len(packages)} updates ({', '.join(packages[:NAMED])}{more})")
    if reboot == "true":
        parts.append("reboot")
    elif todo["restart"] and reboot != "false":
        parts.append(f"reboot ({todo['restart']})")
    elif packages and not reboot:
        parts.append("reboot if needed")
    return f"{host}: {'; '.join(parts) or 'return to service after an interrupted run'}"


def upkeep_chosen(todo: dict[str, dict[str, Any]], reboot: str) -> dict[str, Any]:
    """``todo``: of each host that answers, in their order. ``reboot``: true, false, or empty for those that need it.

    A run that was interrupted has left its notes on the hosts that it had not done. Then this one goes on with these alone:
    one of them may be out of service, and no other one may leave before it is back.
    """
    begun = [host for host, one in todo.items() if one["begun"]]
    needs = [host for host, one in todo.items() if one["packages"] or reboot == "true" or (one["restart"] and reboot != "false")]
    hosts = begun or needs
    lines = [_line(host, todo[host], reboot) for host in hosts]
    if hosts:
        lines.append("one host at a time: each is drained, and back in service before the next")
    rest = [host for host in todo if host not in hosts]
    done = f"{', '.join(rest)}: {'not part of the resumed run' if begun else 'nothing to do'}." if rest else ""
    return {"hosts": hosts, "lines": lines, "there": list(todo), "goes_on": bool(begun), "rest": done}


class FilterModule:
    def filters(self) -> dict[str, Any]:
        return {"upkeep_chosen": upkeep_chosen}
