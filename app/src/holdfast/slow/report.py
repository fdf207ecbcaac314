"""The table of all parts, and below it what is slow and the command that comes next. Pure: no I/O, no clock."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict
from typing import Any

from .figures import Look, Part
from .judge import judge, slowest

HEAD = ("", "kind", "component", "measured", "")


def text(parts: Sequence[Part], looks: Mapping[str, Look | None], round_trip_ms: int = 0) -> str:
    marked, verdict = slowest(parts), judge(parts, round_trip_ms)
    rows = [HEAD] + [
        ("*" if p in marked else "", p.kind, p.name, p.shown, ", ".join(filter(None, (p.more, p.wrong)))) for p in parts
    ]
    widths = [max(len(row[column]) for row in rows) for column in range(4)]
    lines = [
        f"{mark:{widths[0]}} {kind:{widths[1]}}  {name:{widths[2]}}  {shown:>{widths[3]}}  {more}".rstrip()
        for mark, kind, name, shown, more in rows
    ]
    return (
        "\n".join([*lines, *unseen(looks), "* marks the slowest of its kind.", verdict.what, f"Next: {verdict.next}"])
        + "\n"
    )


def as_json(parts: Sequence[Part], looks: Mapping[str, Look | None], round_trip_ms: int = 0) -> dict[str, Any]:
    verdict = judge(parts, round_trip_ms)
    told = {"what": verdict.what, "next": verdict.next, "out": verdict.out, "unseen": unseen(looks)}
    return {"slow": verdict.slow.name if verdict.slow else None, **told, "parts": [asdict(part) for part in parts]}


def unseen(looks: Mapping[str, Look | None]) -> list[str]:
    """Hosts of which the table has nothing, and why."""
    silent = [host for host, look in looks.items() if look is None]
    lines = (
        [f"Not measured: {', '.join(silent)} (no result). Run `sudo holdfast slow` there to see why."] if silent else []
    )
    there = [look for look in looks.values() if look is not None]
    if there and not any(look.serves for look in there):
        return [*lines, "No region is active. Run holdfast health to see why."]
    closed = dict.fromkeys(look.region for look in there if not look.serves)
    return [*lines, *(f"Skipped: {region} (not the active region)." for region in closed)]
