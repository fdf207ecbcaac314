"""What was found, as a page. Pure."""

from __future__ import annotations

from ..escaping import printable
from ..evidence.markup import Child, Html, page, tag
from ..evidence.style import STYLE
from ..evidence.words import moment
from .findings import CRITICAL, Finding
from .report import CAN_WAIT, CANNOT_WAIT, FINE, Report, age


def health_page(report: Report, now: float) -> str:
    worst = {FINE: "passed", CAN_WAIT: "unmeasured", CANNOT_WAIT: "failed"}[report.exit_code]
    unseen = [tag("li", f"Not seen: {printable(what)}.") for what in report.unseen]
    verdict = tag(
        "div",
        tag("strong", report.verdict),
        tag("p", printable(report.who_serves)),
        tag("ul", unseen) if unseen else None,
        class_=f"verdict {worst}",
    )
    body: list[Child] = [tag("h1", "Is all well?"), verdict, *(_finding(finding, now) for finding in report.findings)]
    return page("Holdfast: is all well?", STYLE, *body, tag("footer", f"As of {moment(now)}."))


def _finding(finding: Finding, now: float) -> Html:
    critical = finding.severity == CRITICAL
    since = age(finding, now)
    sign = tag("span", "now" if critical else "can wait", class_=f"badge {'failed' if critical else 'unmeasured'}")
    return tag(
        "section",
        tag("h2", printable(finding.code), " ", sign),
        tag("p", printable(finding.what)),
        tag("p", tag("b", "Clients notice: "), printable(finding.notice)),
        tag("p", since, class_="soft") if since else None,
        tag("pre", printable(finding.next)),
    )
