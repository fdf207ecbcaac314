"""The evidence of a period as one printable page. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from .formatting import count, duration
from .history import Run
from .index_page import SIGNS, badge, trends
from .markup import Child, Html, join, page, table, tag
from .period import MONITOR_RUNS, VALID_DAYS, Json, has_findings
from .style import PERIOD_STYLE, STYLE

TESTS = {"drill": "recovery drill", "restore_test": "restore test of all nodes"}
RULE = " ".join(f"A passed {TESTS[kind]} covers the next {days} days." for kind, days in VALID_DAYS.items())
RULE += " Drills of a failover or switchover count, and drills of a lost zone if there is no standby region."
TERMS = (
    "RTO (recovery time): how long clients were without service. RPO (recovery point): how many seconds of "
    "acknowledged writes were lost. A client measures both during each drill; the targets are those in force then."
)


def period_page(report: Json, history: list[Run]) -> str:
    title, runs = f"Recovery evidence, {report['from']} to {report['to']}", report["runs"]
    drills = {run["run"] for run in runs if run["kind"] == "drill"}
    incidents = [_row(run, duration(run["seconds"]), run["reason"]) for run in runs if run["kind"] == "incident"]
    failed = [_row(run, run["failure"]) for run in runs if run["verdict"] != "passed"]
    overrides = [
        _row(run, ", ".join(map("=".join, run["overrides"].items())), run["reason"]) for run in runs if run["overrides"]
    ]
    keys = Counter((run["operator"], run["operator_key"] or "not recorded") for run in runs)
    counts = {"Runs": runs, "Incidents": incidents, "Runs with overrides": overrides, "Failed runs": failed}
    return page(
        title,
        STYLE + PERIOD_STYLE,
        tag("h1", title),
        tag("p", f"{report['source']}. Generated {_time(report['generated'])}. All times are UTC.", class_="soft"),
        tag(
            "div",
            tag("strong", "The evidence has gaps" if has_findings(report) else "Passed tests cover the whole period"),
            tag("ul", [tag("li", line) for line in findings(report)]),
            tag("p", " ".join(f"{name}: {len(rows)}." for name, rows in counts.items())),
            class_=f"verdict {'failed' if has_findings(report) else 'passed'}",
        ),
        tag("p", RULE, class_="soft"),
        _section(
            "Targets and results by quarter",
            ["Quarter", "Test", "Passed", "Worst RTO", "Worst RPO", "Lost writes"],
            [row for quarter in report["quarters"] for row in _quarter(quarter)],
        ),
        tag("p", TERMS, class_="soft"),
        trends([run.drill for run in history if run.drill and run.name in drills], to_scale=True),
        _runs("Incidents", incidents, "Duration and reason"),
        _runs("Overrides", overrides, "Override and reason"),
        _runs("Failed runs", failed, "Cause"),
        _section("Operators", ["Operator", "SSH key", "Runs"], [[*key, str(keys[key])] for key in sorted(keys)]),
        _runs("All runs", [_row(run, tag("code", run["sha256"])) for run in runs], "SHA-256 of record.json"),
        *(tag("p", line, class_="soft") for line in omissions(report)),
    )


def findings(report: Json) -> Iterator[str]:
    for gap in report["gaps"]:
        latest = f"last passed on {gap['last_passed']}" if gap["last_passed"] else "no earlier one on record"
        days = f"{gap['days']} day{'s' * (gap['days'] > 1)}"
        yield f"{gap['from']} to {gap['to']} ({days}): not covered by a {TESTS[gap['kind']]}; {latest}."
    for record in report["unreadable"]:
        yield f"{record['run']}: {record['problem']}."
    if hosts := report["unreachable_hosts"]:
        yield f"Runs may be missing: records could not be exchanged with {', '.join(hosts)}."
    if until := report["incomplete_until"]:
        yield f"Runs up to {until} may be missing: the monitors keep only the newest {MONITOR_RUNS:,}."


def omissions(report: Json) -> Iterator[str]:
    for directory in report.get("left_out", []):
        yield f"Left out {directory['run']}: {directory['reason']}."
    for inventory, number in Counter(run["inventory"] for run in report.get("unattributed", [])).items():
        yield f"Counted the runs of inventory {inventory} ({number}), whose records do not identify their deployment."


def _section(title: str, head: list[str], rows: list[list[Child]], class_: str = "") -> Html:
    return join(tag("h2", title), table(head, rows, class_) if rows else tag("p", "None on record."))


def _runs(title: str, rows: list[list[Child]], column: str) -> Html:
    return _section(title, ["Started", "Runbook", "Verdict", "Operator", column], rows, "events")


def _row(run: Json, detail: Child, note: str = "") -> list[Child]:
    last = join(detail, tag("br"), tag("small", note)) if note else detail
    name = run["runbook"] + (" (drill)" if run["kind"] == "drill" else "")
    return [_time(run["started"]), name, badge(run["verdict"], SIGNS[run["verdict"]]), run["operator"], last]


def _time(stamp: str) -> str:
    return stamp[:16].replace("T", " ")


def _quarter(quarter: Json) -> Iterator[list[Child]]:
    if not quarter["drills"]:
        yield [quarter["quarter"], "drills", tag("span", "none on record", class_="missed"), "–", "–", "–"]
    for name, totals in [*quarter["drills"].items(), ("restore tests", quarter["restore_tests"])]:
        text = f"{totals['passed']} of {totals['runs']}" if totals["runs"] else "none on record"
        passed = tag("span", text, class_="met" if 0 < totals["passed"] == totals["runs"] else "missed")
        results = [_result(totals["rto"]), _result(totals["rpo"]), count(totals["lost_writes"])]
        yield [quarter["quarter"], name, passed, *results]
    if broken := quarter["unreadable"]:
        yield [quarter["quarter"], "unreadable records", tag("span", f"0 of {broken}", class_="missed"), "–", "–", "–"]


def _result(result: Json | None) -> Child:
    if result is None:
        return "–"
    sign, class_ = ("✗ ", "missed") if result["missed"] else ("", None) if result["at_least"] else ("✓ ", "met")
    value = tag("span", sign, "at least " if result["at_least"] else "", duration(result["seconds"]), class_=class_)
    return join(value, tag("small", f" (target {duration(result['target'])})"))
