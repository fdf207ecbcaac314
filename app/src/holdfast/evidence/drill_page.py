"""Renders report.html for one run: the verdict, the impact on clients, then the runbook's steps. Pure."""

from __future__ import annotations

from typing import Any

from .drill import LIMITS, Drill
from .drill_tables import about, clients, facts, lock_and_counter, modes, phases, probe_details, repeat
from .evaluation import NAMES, NOT_MEASURED, Evaluation, met
from .formatting import count, day, duration
from .markup import Child, Html, join, page, tag
from .measure import Measurement
from .style import STYLE
from .timeline import graphs
from .unreplicated import describe

MEANING = {
    "rto_seconds": "Recovery time: the longest any client went without a durable write after the fault.",
    "rpo_seconds": "Recovery point: from the oldest lost write to the fault or, if later, the newest lost write.",
    "lost_acked_total": "Acknowledged before or after the fault, and missing after recovery.",
    "lost_acked_writes": "Acknowledged before the fault and missing after recovery.",
    "lost_acked_after_fault": "Acknowledged by the old region after the fault, then lost.",
    "refused_seconds": "The longest gap between a client's acknowledged writes during which a write failed.",
}
VERDICTS = {
    "passed": ("passed", "✓ Passed"),
    "failed": ("failed", "✗ Failed"),
    "refused": ("refused", "◼ Refused"),
    "interrupted": ("interrupted", "◼ Interrupted"),
    "unmeasured": ("unmeasured", "? Failed: not measured"),
}


def drill_page(drill: Drill, measurement: Measurement | None, evaluation: Evaluation) -> str:
    if evaluation.unstarted and evaluation.exit_code == NOT_MEASURED:  # otherwise the baseline found a violation
        measurement = None
    name = f"{drill.runbook.removesuffix('_drill')} drill" if drill.drill else f"{drill.runbook} run"
    head = f"{name}, {day(drill.started)}"
    body: list[Child] = [
        tag("p", tag("a", "All runs", href="../index.html"), class_="soft"),
        tag("h1", head),
        tag("p", drill.text("reason"), class_="soft") if drill.text("reason") else None,
        _verdict(drill, measurement, evaluation),
    ]
    if measurement is not None:
        body += [_cards(drill, measurement), _timeline(drill, measurement), modes(measurement), clients(measurement)]
        body.append(lock_and_counter(measurement))
    body += [phases(drill), facts(drill), about(drill), repeat(drill)]
    if measurement is not None:
        body += [probe_details(measurement), _definitions()]
    return page(head, STYLE, *body)


def _verdict(drill: Drill, measurement: Measurement | None, evaluation: Evaluation) -> Html:
    shown = evaluation.unstarted or evaluation.verdict
    if shown == "failed" and evaluation.exit_code == NOT_MEASURED and drill.run_verdict == "passed":
        shown = "unmeasured"
    class_, words = VERDICTS[shown]
    return tag(
        "section",
        tag("strong", words, id="verdict"),
        tag("ul", [tag("li", reason) for reason in evaluation.reasons]) if evaluation.reasons else None,
        None if evaluation.unstarted else tag("p", _summary(measurement)),
        _link_note(drill, measurement),
        _zone_note(measurement),
        _recovered(drill),
        class_=f"verdict {class_}",
        aria_labelledby="verdict",
    )


def _summary(measurement: Measurement | None) -> str:
    if measurement is None:
        return "No probe measured this run, so the verdict reflects only the runbook's result."
    numbers = measurement.numbers()
    if numbers["lost_acked_total"] is None:
        return "The probe's data is missing or unreliable. A drill cannot pass without measurements."
    sentence = f"Writes recovered in {duration(numbers['rto_seconds'])}"
    if not measurement.measured:
        sentence = "The probe's timings are unreliable"
    elif not all(mode.recovered for mode in measurement.modes):
        sentence = f"Writes were unavailable for at least {duration(numbers['rto_seconds'])}"
    lost = int(numbers["lost_acked_total"] or 0)
    written = sum(mode.acknowledged for mode in measurement.modes)
    loss = "none were lost" if not lost else f"{count(lost)} {'was' if lost == 1 else 'were'} lost"
    return f"{sentence}. Of {count(written)} acknowledged writes, {'' if measurement.complete else 'at least '}{loss}."


def _link_note(drill: Drill, measurement: Measurement | None) -> Html | None:
    numbers = measurement.numbers() if measurement and measurement.measured else {}
    if drill.fault_kind != "link" or not numbers.get("lost_acked_after_fault"):
        return None
    return tag(
        "p",
        "Clients still reached the old region after the link was cut, and it acknowledged writes that it could not "
        f"replicate. The RTO includes that time; writes failed for {duration(numbers['refused_seconds'])}.",
        id="link",
    )


def _zone_note(measurement: Measurement | None) -> Html | None:
    if not (measurement and measurement.measured and measurement.zone_loss):
        return None
    return tag("p", measurement.zone_loss.note({mode.mode: mode.lost for mode in measurement.modes}), id="zone")


def _recovered(drill: Drill) -> Html | None:
    counts = drill.unreplicated
    if not counts:
        return None
    return tag("p", f"Recovered: {describe(counts)}.", id="unreplicated")


def _cards(drill: Drill, measurement: Measurement) -> Html | None:
    if not measurement.measured:
        return None
    shown = ["rto_seconds", "rpo_seconds", "lost_acked_total", "refused_seconds"]
    shown += [key for key in drill.targets | drill.aims if key not in shown]
    numbers = measurement.numbers()
    return join(
        tag("h2", "Results"),
        tag("div", [_card(drill, measurement, key, numbers[LIMITS[key]]) for key in shown], class_="cards"),
    )


def _card(drill: Drill, measurement: Measurement, key: str, value: float | None) -> Html:
    def words(number: float | None) -> str:
        return duration(number) if key.endswith("_seconds") else count(number)

    name = NAMES[key]
    target, aim = drill.targets.get(key), drill.aims.get(key)
    open_ = key == "rto_seconds" and not all(mode.recovered for mode in measurement.modes)
    return tag(
        "article",
        tag("h3", name[0].upper() + name[1:]),
        tag("p", ("at least " if open_ else "") + words(value), class_="big"),
        _bar(value or 0.0, target, aim),
        _limit("Target", words(target), value, target),
        _limit("Goal", words(aim), value, aim),
        tag("p", MEANING[key], class_="soft"),
        class_="card",
    )


def _limit(name: str, words: str, value: float | None, limit: float | None) -> Html | None:
    if limit is None or value is None:
        return None
    good = met(value, limit)
    sign = "✓ met" if good else "✗ missed"
    return tag("p", f"{name} ≤ {words} ", tag("span", sign, class_="met" if good else "missed"))


def _bar(value: float, target: float | None, aim: float | None) -> Html | None:
    """A bar that shows the value relative to its target. Decorative: the card also gives the numbers."""
    if not target:
        return None
    full = max(target, value)
    good = "met" if met(value, target) else "missed"
    wide = max(value / full * 100, 0.6 if value else 0.0)
    marks = [limit / full * 100 for limit in (target, aim) if limit is not None and limit < full]
    return tag(
        "svg",
        tag("rect", width="100", height="10", class_="track"),
        tag("rect", width=wide, height="10", class_=f"fill-{good}"),
        [tag("rect", x=at, width="0.5", height="10", class_="mark") for at in marks],
        viewBox="0 0 100 10",
        preserveAspectRatio="none",
        aria_hidden="true",
    )


def _timeline(drill: Drill, measurement: Measurement) -> Html | None:
    if not any(mode.seconds for mode in measurement.modes):
        return None
    elements = graphs(drill, measurement)
    return tag(
        "section",
        tag("h2", "Client timeline"),
        [
            tag("div", tag("h3", title) if len(elements) > 1 else None, graph, class_="panel")
            for title, graph in elements
        ],
        _legend(measurement),
    )


def _legend(measurement: Measurement) -> Html:
    def swatch(words: str, *elements: Html) -> Html:
        return tag("li", tag("svg", *elements, viewBox="0 0 14 14", aria_hidden="true"), words)

    def box(class_: str, **more: Any) -> Html:
        return tag("rect", x="1", y="1", width="12", height="12", class_=class_, **more)

    stripes = tag("path", d="M2 12L12 2M1 6L6 1M8 13L13 8", class_="refused-line")
    items = [
        swatch("accepted writes per second", box("accepted")),
        swatch("failed writes (hatched)", box("refused-back"), stripes),
    ]
    if measurement.measured:
        items += [
            swatch("RTO: no durable writes", box("gap")),
            swatch("RPO: the loss window", box("behind")),
            swatch("lost writes (below the axis)", tag("rect", x="5", y="2", width="4", height="10",
                                                                        class_="lost")),
        ]  # fmt: skip
    return tag("ul", items, class_="legend")


def _definitions() -> Html:
    terms = [(NAMES[key], MEANING[key]) for key in MEANING]
    return tag(
        "details",
        tag("summary", "Definitions"),
        tag("dl", [join(tag("dt", name[0].upper() + name[1:]), tag("dd", meaning)) for name, meaning in terms]),
        tag(
            "p",
            "All figures come from the probe's log and use the probe's clock. The probe reads every acknowledged "
            "write back after the run; a write is durable if it is still there. Overwritten writes cannot be "
            "verified, so they neither end an outage nor count as lost.",
            class_="soft",
        ),
    )
