"""Groups findings under their causes, in the order in which to deal with them. Pure: no I/O, no clock."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from .findings import CRITICAL, DRIFT, Finding


@dataclass(frozen=True, slots=True)
class Problem:
    """A finding that no other explains, and those that it explains."""

    cause: Finding
    consequences: tuple[Finding, ...]

    @property
    def urgent(self) -> list[Finding]:
        """The critical consequences. A lost region has none: only whether the other region serves matters."""
        if self.cause.code == "RegionUnseen":
            return []
        return [finding for finding in self.consequences if finding.severity == CRITICAL]

    @property
    def headline(self) -> Finding:
        """The cause, with the severity and impact of the whole problem."""
        if not self.urgent:
            return self.cause
        # A host behind a broken link reports a lost quorum although the other zones may still have one.
        impact = self.cause if self.cause.code == "LinkBroken" else self.urgent[0]
        return replace(self.cause, severity=CRITICAL, notice=impact.notice)

    @property
    def summaries(self) -> list[str]:
        """One line for each code among the consequences that are not urgent."""
        texts: dict[str, list[str]] = {}
        for finding in self.consequences:
            if finding not in self.urgent:
                texts.setdefault(finding.code, []).append(finding.what)
        return [
            f"{code}: {first}" + (f" (and {len(others)} more)" if others else "")
            for code, (first, *others) in texts.items()
        ]


def group(findings: Sequence[Finding]) -> list[Problem]:
    """Return critical problems first, and within a severity a host's own faults.

    Among other warnings, those with consequences come first. Otherwise the order is kept.
    """
    present = {finding.identity for finding in findings}
    problems = [
        Problem(finding, tuple(other for other in findings if other.cause == finding.identity))
        for finding in findings
        if finding.cause not in present
    ]
    critical = [problem for problem in problems if problem.headline.severity == CRITICAL]
    warnings = [problem for problem in problems if problem not in critical]
    critical.sort(key=lambda problem: problem.cause.code not in DRIFT)
    warnings.sort(key=lambda problem: (problem.cause.code not in DRIFT, not problem.consequences))
    return [*critical, *warnings]
