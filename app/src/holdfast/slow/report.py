"""Renders the table of components, the diagnosis and the suggested command. Pure: no I/O, no clock."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict
from typing import Any

from .diagnosis import diagnose, slowest
from .figures import Component, HostSample

HEAD = ("", "kind", "component", "measured", "")


def text(parts: Sequence[Component], samples: Mapping[str, HostSample | None], round_trip_ms: int = 0) -> str:
    marked, verdict = slowest(parts), diagnose(parts, round_trip_ms)
    rows = [HEAD] + [
        ("*" if p in marked else "", p.kind, p.name, p.shown, ", ".join(filter(None, (p.more, p.wrong)))) for p in parts
    ]
    widths = [max(len(row[column]) for row in rows) for column in range(4)]
    lines = [
        f"{mark:{widths[0]}} {kind:{widths[1]}}  {name:{widths[2]}}  {shown:>{widths[3]}}  {more}".rstrip()
        for mark, kind, name, shown, more in rows
    ]
    return (
        "\n".join(
            [
                *lines,
                *omission_notes(samples),
                "* marks the slowest of its kind.",
                verdict.what,
                f"Next: {verdict.next}",
            ]
        )
        + "\n"
    )


def as_json(
    parts: Sequence[Component], samples: Mapping[str, HostSample | None], round_trip_ms: int = 0
) -> dict[str, Any]:
    verdict = diagnose(parts, round_trip_ms)
    summary = {"what": verdict.what, "next": verdict.next, "out": verdict.out, "unseen": omission_notes(samples)}
    return {"slow": verdict.slow.name if verdict.slow else None, **summary, "parts": [asdict(part) for part in parts]}


def omission_notes(samples: Mapping[str, HostSample | None]) -> list[str]:
    """Notes that explain why some hosts are missing from the table."""
    silent = [host for host, sample in samples.items() if sample is None]
    lines = (
        [f"Not measured: {', '.join(silent)} (no result). Run `sudo holdfast slow` there to see why."] if silent else []
    )
    responding = [sample for sample in samples.values() if sample is not None]
    if responding and not any(sample.serves for sample in responding):
        return [*lines, "No region is active. Run holdfast health to see why."]
    closed = dict.fromkeys(sample.region for sample in responding if not sample.serves)
    return [*lines, *(f"Skipped: {region} (not the active region)." for region in closed)]
