"""Findings from the inspection of the running host (roles/inspection). Pure: no I/O, no clock."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Iterator

from .diagnosis import HERE, PLAYBOOK
from .findings import DRIFT, Finding, detected

SITE = f"{PLAYBOOK.format('playbooks/site.yml')} --limit {HERE}"


def differences(text: str) -> Iterator[Finding]:
    """``text`` is the output of `holdfast-inspect --json`, or '' on a host that does not have it yet."""
    for one in json.loads(text)["differences"] if text else ():
        code, containers = DRIFT[bool(one["critical"])], "offline" if one["offline"] else ""
        subject = f"{one['area']} {one['subject']}"
        yield detected(code, one["what"], one["fix"] or SITE, subject=subject, containers=containers)


def is_offline(finding: Finding) -> bool:
    """Whether the finding cuts its host's containers off from the network."""
    return finding.code in DRIFT and finding.labels.get("containers") == "offline"


def without_alerts_about(hosts: Collection[str], findings: Iterable[Finding]) -> list[Finding]:
    """Drop the alerts that summarize these hosts' differences. Their own reports are newer, and have the fixes."""
    return [
        one
        for one in findings
        if not (one.code in DRIFT and "differences" in one.labels and one.labels.get("instance") in hosts)
    ]
