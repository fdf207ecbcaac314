"""Renders index.html: all runs, newest first, and each runbook's RTO and RPO trends. Pure."""

from __future__ import annotations

from urllib.parse import quote

from .drill import LIMITS, PAGE, Drill, Figure
from .formatting import count, day, duration, timestamp
from .history import Run
from .markup import Child, Html, join, page, table, tag
from .style import STYLE
from .trend import Point, trend
from .unstarted import unstarted

HEAD = ["Run", "Started", "Verdict", "RTO", "RPO", "Lost writes", "Note"]
TITLE = "Drill and runbook history"
SIGNS = {"passed": "✓ passed", "failed": "✗ failed", "interrupted": "◼ interrupted"}
MAX_POINTS = 60


def index_page(runs: list[Run], now: float) -> str:
    drills = [run.drill for run in runs if run.drill is not None and run.drill.drill]
    body: list[Child] = [
        tag("h1", TITLE),
        tag("p", _summary(runs, drills), class_="soft"),
        trends(drills),
        tag("h2", "All runs (newest first)"),
        tag("div", table(HEAD, [_row(run) for run in runs], "runs"), class_="panel pad")
        if runs
        else tag("p", "No runs yet."),
        tag("footer", f"Generated {timestamp(now)} by holdfast evidence index."),
    ]
    return page(TITLE, STYLE, *body)


def _summary(runs: list[Run], drills: list[Drill]) -> str:
    broken = sum(run.drill is None for run in runs)
    passed = sum(drill.shown_verdict == "passed" for drill in drills)
    sentence = f"Drills: {len(drills)}, passed: {passed}."
    if len(runs) - broken - len(drills):
        sentence += f" Other runs: {len(runs) - broken - len(drills)}."
    return sentence + (f" Unreadable records: {broken}." if broken else "")


def _row(run: Run) -> list[Child]:
    if run.drill is None:
        return [run.name, day(run.at) if run.at else "–", badge("broken", "! unreadable"), "–", "–", "–", run.problem]
    drill = run.drill
    name: Child = drill.runbook
    if run.page:
        name = tag("a", drill.runbook, href=f"{quote(run.name)}/{PAGE}")
    verdict = drill.shown_verdict
    status = badge(verdict, SIGNS[verdict])
    if word := unstarted(drill.raw):
        status = badge(word, f"◼ {word}")
    elif drill.drill and not drill.measured:
        status = badge("unmeasured", "? not measured" if drill.evaluated else "? not evaluated")
    return [
        name,
        day(drill.started),
        status,
        duration(drill.number("rto_seconds")),
        _rpo(drill),
        count(drill.lost_total),
        "drill" if drill.drill else "restore test" if drill.runbook == "restore_drill" else "not a drill",
    ]


def _rpo(drill: Drill) -> str:
    if drill.loss_window is None and drill.number("rpo_seconds") is not None:
        return f"at least {duration(drill.number('rpo_seconds'))}"
    return duration(drill.loss_window)


def badge(class_: str, words: str) -> Html:
    return tag("span", words, class_=f"badge {class_}")


def trends(drills: list[Drill], to_scale: bool = False) -> Html | None:
    """Draw each runbook's RTO and RPO trends.

    By default, the latest MAX_POINTS measured drills are spaced evenly. With ``to_scale``, all are placed by date.
    """
    by_name: dict[str, list[Drill]] = {}
    for drill in reversed(drills):
        if drill.measured and drill.number("rto_seconds") is not None:
            by_name.setdefault(drill.runbook, []).append(drill)
    drawn = []
    for name, series in sorted(by_name.items()):
        graphs = [_trend(series, "rto_seconds", "RTO", to_scale), _trend(series, "rpo_seconds", "RPO", to_scale)]
        drawn.append(join(tag("h3", name), tag("div", graphs, class_="trends")))
    if not drawn:
        return None
    note = "Dots are passed drills, crosses failed ones. The scale is logarithmic; targets are the latest drill's."
    return join(tag("h2", "RTO and RPO trends"), *drawn, tag("p", note, class_="soft"))


def _trend(drills: list[Drill], key: Figure, name: str, to_scale: bool) -> Html:
    points = [
        Point(
            d.started, d.number(LIMITS[key]) or d.number(key) or 0.0, d.shown_verdict == "passed", timestamp(d.started)
        )
        for d in (drills if to_scale else drills[-MAX_POINTS:])
    ]
    return tag(
        "div", trend(name, points, drills[-1].targets.get(key), drills[-1].aims.get(key), to_scale), class_="panel"
    )
