"""What was found, in words, as JSON and as one of many. Pure: no I/O, no clock."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

from ..escaping import printable
from ..evidence.words import duration
from .findings import CRITICAL, Finding, found, merged
from .host import differing_versions, image_of
from .judge import HERE
from .outage import without_symptoms

#: Exit codes.
FINE, CAN_WAIT, CANNOT_WAIT = 0, 3, 4
#: What one host may see and another not: then the way between them is broken.
_SEEN_FROM = ("NodeDown", "CircuitBreakerOpen")
_OF_ONE_HOST = ("ContainerDown", "VersionsDiffer", "ZoneNotReady")
#: How much of a failed host's error is shown. The cause is at the end, as in a traceback.
_ERROR_CHARACTERS = 300
#: Such a command is for the control machine, whichever host suggests it.
_RUNS_A_PLAYBOOK = re.compile(r"\b(playbooks|runbooks)/\w+\.yml")
#: A command with a qualifier: where or when to run it. Commands themselves may contain ": ".
_QUALIFIED = re.compile(r"((?:on|if|when|after) .*?): (.*)")
WIDTH = 100


@dataclass(frozen=True, slots=True)
class Report:
    """``serves``: who serves, in words; '' if that was not seen. ``unseen``: what was not looked at, and why.

    ``versions``: those of the service that are on the host; of many hosts, each with where it is.
    ``notes``: sentences about the deployment's setup, which do not affect the exit code.
    """

    serves: str
    findings: tuple[Finding, ...]
    unseen: tuple[str, ...] = ()
    versions: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()

    @property
    def exit_code(self) -> int:
        if any(finding.severity == CRITICAL for finding in self.findings):
            return CANNOT_WAIT
        return CAN_WAIT if self.findings else FINE

    @property
    def verdict(self) -> str:
        count = len(self.findings)
        return f"{count} problem{'s' if count > 1 else ''}" if count else "No problems found"

    @property
    def who_serves(self) -> str:
        runs = f" Version {', '.join(self.versions)}." if self.versions else ""
        return f"{self.serves or 'the active region is unknown'}.{runs}"

    @property
    def remarks(self) -> list[str]:
        return [*(f"Not checked: {what}." for what in self.unseen), *self.notes]

    def as_json(self) -> dict[str, Any]:
        findings = [finding.as_json() for finding in self.findings]
        more = {"unseen": list(self.unseen), "versions": list(self.versions), "notes": list(self.notes)}
        return {"serves": self.serves, "findings": findings, **more}

    @staticmethod
    def from_json(told: Mapping[str, Any]) -> Report:
        findings = tuple(map(Finding.from_json, told["findings"]))
        notes = tuple(told.get("notes", ()))  # older releases have none
        return Report(told["serves"], findings, tuple(told["unseen"]), tuple(told["versions"]), notes)

    def text(self, now: float) -> str:
        """A summary, then a block for each finding, the most severe first."""
        lines = _wrap(f"{self.verdict}: {self.who_serves}")
        for remark in self.remarks:
            lines += _wrap(remark)
        for finding in self.findings:
            lines += ["", *block(finding, now)]
        return "\n".join(lines) + "\n"


def age(finding: Finding, now: float) -> str:
    """How long the finding has lasted, as a suffix for its title; '' if unknown."""
    return "" if finding.since is None else f" (for {duration(max(0, round(now - finding.since)))})"


def instruction(finding: Finding) -> tuple[str, str]:
    """Split ``next`` into a caption, such as "Run on a1:", and the bare command."""
    match = _QUALIFIED.fullmatch(finding.next)
    return (f"Run {match[1]}:", match[2]) if match else ("Run:", finding.next)


def block(finding: Finding, now: float) -> list[str]:
    """The command is never wrapped, so that it can be pasted."""
    caption, command = instruction(finding)
    lines = _wrap(f"{'CRITICAL' if finding.severity == CRITICAL else 'WARNING'} {finding.code}{age(finding, now)}")
    lines += _wrap(finding.what, "  ")
    if finding.notice:  # a user's own alert rule may have neither an impact nor a command
        lines += _wrap(f"Impact: {finding.notice}", "  ")
    if command:
        lines += [*_wrap(caption, "  "), f"    {printable(command)}"]
    return lines


def _wrap(prose: str, indent: str = "") -> list[str]:
    """Findings quote lock files, labels and other programs' errors, so control characters are escaped."""
    return textwrap.wrap(printable(prose), WIDTH, initial_indent=indent, subsequent_indent="  ", break_on_hyphens=False)


def _seen_by(host: str, finding: Finding) -> Finding:
    """What is said of "this host" gets its name."""
    finding = replace(finding, next=finding.next.replace(HERE, host))
    if finding.code not in _OF_ONE_HOST:
        return replace(finding, seen_by=(host,))
    cure = finding.next if _RUNS_A_PLAYBOOK.search(finding.next) else f"on {host}: {finding.next}"
    labels = {**finding.labels, "instance": host}
    return replace(finding, what=f"{host}: {finding.what}", next=cure, labels=labels, seen_by=(host,))


def _silent_hosts(
    told: Mapping[str, Report | None], more: Report, regions: Mapping[str, str], errors: Mapping[str, str]
) -> Iterator[Finding]:
    """If no host reports and no monitor says that a region is up, nothing suggests that clients are served."""
    nobody = not any(told.values())
    unseen = {one.node[0] for one in more.findings if one.code == "RegionUnseen" and one.sure}
    all_lost = nobody and (bool(more.unseen) or unseen >= {regions.get(host, "") for host in told})
    for host, report in told.items():
        if report is not None:
            continue
        error = " ".join(errors.get(host, "").split())[-_ERROR_CHARACTERS:]
        why, fix = error or "it is down, or holdfast health fails there.", f"ssh {host} sudo holdfast health"
        if all_lost:
            region = regions.get(host, "")
            what = f"No host reported, in {region or 'this region'} or anywhere else. {host}: {why}"
            yield found("RegionUnseen", what, fix, region=region)
        else:
            yield found("HostDown", f"{host} did not report: {why}", fix, instance=host)


def together(
    told: Mapping[str, Report | None],
    more: Report,
    regions: Mapping[str, str] | None = None,
    errors: Mapping[str, str] | None = None,
) -> Report:
    """What all hosts say as one; None: the host did not answer. ``more``: what was seen from the control machine.

    ``regions``: a host's name or address -> its region. ``errors``: host -> why it did not answer.
    """
    regions = regions or {}
    answered = {host: report for host, report in told.items() if report is not None}
    looks = [_seen_by(host, finding) for host, report in answered.items() for finding in report.findings]
    looks += _silent_hosts(told, more, regions, errors or {})
    versions: dict[str, list[str]] = {}
    images: dict[str, list[str]] = {}
    for host, report in answered.items():
        for version in report.versions:
            versions.setdefault(version, []).append(host)
        for version in report.versions if len(report.versions) == 1 else ():  # else the host has a finding of its own
            images.setdefault(image_of(version), []).append(host)
    looks += differing_versions(images, "across the zones")
    runs = [f"{version} on {', '.join(hosts)}" if len(versions) > 1 else version for version, hosts in versions.items()]
    findings = []
    alive = {regions.get(host, "") for host in answered}
    for finding in merged(without_symptoms([*looks, *more.findings], regions, alive)):
        if finding.code in _SEEN_FROM and 0 < len(finding.seen_by) < len(answered):
            only = f" Reported only by {', '.join(finding.seen_by)}: check the network path from there."
            finding = replace(finding, what=finding.what + only)
        findings.append(finding)
    views: dict[str, list[str]] = {}
    for host, report in answered.items():
        views.setdefault(report.serves, []).append(host)
    serves = "; ".join(f"{', '.join(hosts)}: {words}" if len(views) > 1 else words for words, hosts in views.items())
    unseen = dict.fromkeys(what for report in (*answered.values(), more) for what in report.unseen)
    notes = dict.fromkeys(note for report in (*answered.values(), more) for note in report.notes)
    return Report(serves, tuple(findings), tuple(unseen), tuple(runs), tuple(notes))
