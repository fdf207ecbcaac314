"""Renders a health report as HTML. Pure."""

from __future__ import annotations

from ..escaping import printable
from ..evidence.formatting import timestamp
from ..evidence.markup import Child, Html, page, tag
from ..evidence.style import STYLE
from .findings import CRITICAL, Finding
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
    body: list[Child] = [tag("h1", "Health report"), verdict, *(_finding(finding, now) for finding in report.findings)]
    return page("Holdfast health report", STYLE, *body, tag("footer", f"As of {timestamp(now)}."))


def _finding(finding: Finding, now: float) -> Html:
    critical = finding.severity == CRITICAL
    caption, command = instruction(finding)
    badge = tag("span", "critical" if critical else "warning", class_=f"badge {'failed' if critical else 'unmeasured'}")
    return tag(
        "section",
        tag("h2", printable(finding.code), age(finding, now), " ", badge),
        tag("p", printable(finding.what)),
        tag("p", tag("b", "Impact: "), printable(finding.notice)),
        tag("p", tag("b", printable(caption))),
        tag("pre", printable(command)),
    )
