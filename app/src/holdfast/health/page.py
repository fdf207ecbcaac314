"""Renders a health report as HTML. Pure."""

from __future__ import annotations

from ..escaping import printable
from ..evidence.formatting import timestamp
from ..evidence.markup import Child, Html, page, tag
from ..evidence.style import STYLE
from .findings import CRITICAL, Finding
from .problems import Problem
from .report import EXIT_CRITICAL, EXIT_HEALTHY, EXIT_WARNING, Report, age, instruction


def health_page(report: Report, now: float) -> str:
    worst = {EXIT_HEALTHY: "passed", EXIT_WARNING: "unmeasured", EXIT_CRITICAL: "failed"}[report.exit_code]
    remarks = [tag("li", printable(remark)) for remark in report.remarks]
    verdict = tag(
        "div",
        tag("strong", report.verdict),
        tag("p", printable(report.service_summary)),
        tag("ul", remarks) if remarks else None,
        class_=f"verdict {worst}",
    )
    body: list[Child] = [tag("h1", "Health report"), verdict, *(_problem(problem, now) for problem in report.problems)]
    return page("Holdfast health report", STYLE, *body, tag("footer", f"As of {timestamp(now)}."))


def _problem(problem: Problem, now: float) -> Html:
    finding = problem.headline
    critical = finding.severity == CRITICAL
    badge = tag("span", "critical" if critical else "warning", class_=f"badge {'failed' if critical else 'unmeasured'}")
    return tag(
        "section",
        tag("h2", printable(finding.code), age(finding, now), " ", badge),
        tag("p", printable(finding.what)),
        tag("p", tag("b", "Impact: "), printable(finding.notice)),
        _command(finding),
        _consequences(problem, now) if problem.consequences else None,
    )


def _command(finding: Finding) -> list[Html]:
    caption, command = instruction(finding)
    return [tag("p", tag("b", printable(caption))), tag("pre", printable(command))]


def _consequences(problem: Problem, now: float) -> list[Html]:
    items = []
    for finding in problem.urgent:
        title = tag("b", printable(f"CRITICAL {finding.code}{age(finding, now)}: "))
        command = _command(finding) if finding.next not in ("", problem.cause.next) else None
        items.append(tag("li", title, printable(finding.what), command))
    items += [tag("li", printable(summary)) for summary in problem.summaries]
    return [tag("p", tag("b", "Likely consequences:")), tag("ul", items)]
