"""The health report: its text and JSON forms, and merging the reports of several hosts. Pure: no I/O, no clock."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Mapping
from dataclasses import asdict, dataclass, replace
from typing import Any

from ..escaping import printable
from ..evidence.formatting import duration
from .causes import explain
from .diagnosis import HERE
from .drift import without_alerts_about
from .findings import CRITICAL, HOST_LOCAL, Finding, deduplicate, detected
from .host import differing_versions, image_of
from .links import Probe, link_findings
from .problems import Problem, group

#: Exit codes.
EXIT_HEALTHY, EXIT_WARNING, EXIT_CRITICAL = 0, 3, 4
#: If only some hosts report one of these, the network path from those hosts may be at fault.
_PATH_DEPENDENT = ("NodeDown", "CircuitBreakerOpen")
#: How much of a failed host's error is shown. The cause is at the end, as in a traceback.
_ERROR_CHARACTERS = 300
#: Matches a command that runs a playbook. It must be run on the control machine, whichever host suggests it.
_RUNS_A_PLAYBOOK = re.compile(r"\b(playbooks|runbooks)/\w+\.yml")
#: Splits off a leading qualifier such as "on HOST: ", which says where or when to run a command. The match is
#: non-greedy because the command itself may contain ": ".
_QUALIFIED = re.compile(r"((?:on|if|when|after) .*?): (.*)")
WIDTH = 100


@dataclass(frozen=True, slots=True)
class Report:
    """The result of a health check.

    ``serves``: a description of the active region, or '' if unknown. ``unseen``: what was not checked, and why.
    ``versions``: the service versions on the host. A merged report adds the hosts that run each.
    ``notes``: sentences about the deployment's setup, which do not affect the exit code.
    ``probes``: which host reaches which node.
    """

    serves: str
    findings: tuple[Finding, ...]
    unseen: tuple[str, ...] = ()
    versions: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    probes: tuple[Probe, ...] = ()

    @property
    def problems(self) -> list[Problem]:
        return group(self.findings)

    @property
    def exit_code(self) -> int:
        if any(problem.headline.severity == CRITICAL for problem in self.problems):
            return EXIT_CRITICAL
        return EXIT_WARNING if self.findings else EXIT_HEALTHY

    @property
    def verdict(self) -> str:
        count = len(self.problems)
        return f"{count} problem{'s' if count > 1 else ''}" if count else "No problems found"

    @property
    def service_summary(self) -> str:
        runs = f" Version {', '.join(self.versions)}." if self.versions else ""
        return f"{self.serves or 'the active region is unknown'}.{runs}"

    @property
    def remarks(self) -> list[str]:
        return [*(f"Not checked: {what}." for what in self.unseen), *self.notes]

    def as_json(self) -> dict[str, Any]:
        """``findings`` has the critical ones first, then causes before consequences. ``problems`` indexes it."""
        problems = self.problems
        findings = [finding for problem in problems for finding in (problem.cause, *problem.consequences)]
        findings.sort(key=lambda finding: finding.severity != CRITICAL)
        return {
            "serves": self.serves,
            "findings": [finding.as_json() for finding in findings],
            "problems": [
                {"cause": findings.index(one.cause), "consequences": list(map(findings.index, one.consequences))}
                for one in problems
            ],
            "unseen": list(self.unseen),
            "versions": list(self.versions),
            "notes": list(self.notes),
            "probes": [asdict(probe) for probe in self.probes],
        }

    @staticmethod
    def from_json(fields: Mapping[str, Any]) -> Report:
        findings = tuple(map(Finding.from_json, fields["findings"]))
        notes = tuple(fields.get("notes", ()))  # older releases have neither notes nor probes
        probes = tuple(Probe(**probe) for probe in fields.get("probes", ()))
        return Report(fields["serves"], findings, tuple(fields["unseen"]), tuple(fields["versions"]), notes, probes)

    def text(self, now: float) -> str:
        """A summary, then a block for each problem, the most severe first."""
        lines = _wrap(f"{self.verdict}: {self.service_summary}")
        for remark in self.remarks:
            lines += _wrap(remark)
        for problem in self.problems:
            lines += ["", *block(problem.headline, now), *_consequences(problem, now)]
        return "\n".join(lines) + "\n"


def age(finding: Finding, now: float) -> str:
    """How long the finding has lasted, as a suffix for its title; '' if unknown."""
    return "" if finding.since is None else f" (for {duration(max(0, round(now - finding.since)))})"


def instruction(finding: Finding) -> tuple[str, str]:
    """Split ``next`` into a caption, such as "Run on a1:", and the bare command."""
    match = _QUALIFIED.fullmatch(finding.next)
    return (f"Run {match[1]}:", match[2]) if match else ("Run:", finding.next)


def block(finding: Finding, now: float) -> list[str]:
    """Format one finding as lines of text. The command is never wrapped, so that it can be pasted."""
    caption, command = instruction(finding)
    lines = _wrap(f"{'CRITICAL' if finding.severity == CRITICAL else 'WARNING'} {finding.code}{age(finding, now)}")
    lines += _wrap(finding.what, "  ")
    if finding.notice:  # a user's own alert rule may have neither an impact nor a command
        lines += _wrap(f"Impact: {finding.notice}", "  ")
    if command:
        lines += [*_wrap(caption, "  "), f"    {printable(command)}"]
    return lines


def _consequences(problem: Problem, now: float) -> Iterator[str]:
    if problem.consequences:
        yield "  Likely consequences:"
    for finding in problem.urgent:
        yield from _wrap(f"CRITICAL {finding.code}{age(finding, now)}: {finding.what}", "  - ")
        if finding.next not in ("", problem.cause.next):
            caption, command = instruction(finding)
            yield from [*_wrap(caption, "    "), f"      {printable(command)}"]
    for summary in problem.summaries:
        yield from _wrap(summary, "  - ")


def _wrap(prose: str, indent: str = "") -> list[str]:
    """Wrap text and escape control characters, because findings quote lock files, labels and other programs' errors."""
    hanging = " " * max(2, len(indent))
    return textwrap.wrap(
        printable(prose), WIDTH, initial_indent=indent, subsequent_indent=hanging, break_on_hyphens=False
    )


def _seen_by(host: str, finding: Finding) -> Finding:
    """Attribute a finding to ``host``, and fill in the placeholder for its name."""
    finding = replace(finding, next=finding.next.replace(HERE, host))
    if finding.code not in HOST_LOCAL or "instance" in finding.labels:  # an alert already names its host
        return replace(finding, seen_by=(host,))
    fix = finding.next if _RUNS_A_PLAYBOOK.search(finding.next) else f"on {host}: {finding.next}"
    labels = {**finding.labels, "instance": host}
    return replace(finding, what=f"{host}: {finding.what}", next=fix, labels=labels, seen_by=(host,))


def _silent_hosts(
    reports: Mapping[str, Report | None], alerts: Report, regions: Mapping[str, str], errors: Mapping[str, str]
) -> Iterator[Finding]:
    """Report hosts that sent no report. If none did and no monitor sees a live region, assume an outage."""
    no_reports = not any(reports.values())
    unseen = {one.node[0] for one in alerts.findings if one.code == "RegionUnseen" and one.confirmed}
    all_lost = no_reports and (bool(alerts.unseen) or unseen >= {regions.get(host, "") for host in reports})
    for host, report in reports.items():
        if report is not None:
            continue
        error = " ".join(errors.get(host, "").split())[-_ERROR_CHARACTERS:]
        reason, fix = error or "it is down, or holdfast health fails there.", f"ssh {host} sudo holdfast health"
        if all_lost:
            region = regions.get(host, "")
            what = f"No host reported, in {region or 'this region'} or anywhere else. {host}: {reason}"
            yield detected("RegionUnseen", what, fix, region=region)
        else:
            yield detected("HostDown", f"{host} did not report: {reason}", fix, instance=host)


def merge_reports(
    reports: Mapping[str, Report | None],
    alerts: Report,
    regions: Mapping[str, str] | None = None,
    errors: Mapping[str, str] | None = None,
) -> Report:
    """Merge the hosts' ``reports`` (None if a host sent none) with the ``alerts`` that the control machine fetched.

    ``regions``: a host's name or address -> its region. ``errors``: host -> why it did not report.
    """
    regions = regions or {}
    received = {host: report for host, report in reports.items() if report is not None}
    probes = [replace(probe, source=host) for host, report in received.items() for probe in report.probes]
    observed = list(link_findings(probes))  # first, so that they replace each host's partial view of the links
    observed += [_seen_by(host, finding) for host, report in received.items() for finding in report.findings]
    observed = without_alerts_about(received, observed)
    observed += _silent_hosts(reports, alerts, regions, errors or {})
    versions: dict[str, list[str]] = {}
    images: dict[str, list[str]] = {}
    for host, report in received.items():
        for version in report.versions:
            versions.setdefault(version, []).append(host)
        # Skip a host that runs several versions: its own report already has a VersionsDiffer finding.
        for version in report.versions if len(report.versions) == 1 else ():
            images.setdefault(image_of(version), []).append(host)
    observed += differing_versions(images, "across the zones")
    runs = [f"{version} on {', '.join(hosts)}" if len(versions) > 1 else version for version, hosts in versions.items()]
    findings = []
    observers = sum(bool(report.serves) for report in received.values())
    alive = {regions.get(host, "") for host in received}
    for finding in explain(deduplicate([*observed, *alerts.findings]), probes, regions, alive):
        if finding.code in _PATH_DEPENDENT and not finding.cause and 0 < len(finding.seen_by) < observers:
            only = f" Reported only by {', '.join(finding.seen_by)}: check the network path from there."
            finding = replace(finding, what=finding.what + only)
        findings.append(finding)
    views: dict[str, list[str]] = {}
    for host, report in received.items():
        if report.serves:  # a host that is cut off has no view
            views.setdefault(report.serves, []).append(host)
    serves = "; ".join(f"{', '.join(hosts)}: {text}" if len(views) > 1 else text for text, hosts in views.items())
    # If any host has a view, it has checked what those without one could not.
    seeing = [report for report in received.values() if report.serves or not views]
    unseen = dict.fromkeys(what for report in (*seeing, alerts) for what in report.unseen)
    notes = dict.fromkeys(note for report in (*received.values(), alerts) for note in report.notes)
    return Report(serves, tuple(findings), tuple(unseen), tuple(runs), tuple(notes), tuple(probes))
