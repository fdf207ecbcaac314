"""Filters for the checklist: they merge the hosts' results into one verdict per item, and format the table."""

import json
import re
from collections.abc import Sequence
from datetime import datetime
from pathlib import Path
from typing import Any

from holdfast.evidence.record_json import RunRecord

SECTIONS = ("Security", "Configuration", "Monitoring", "Data persistence", "High availability")
INCIDENT = re.compile(r"^\| (.+?) \| `(\w+\.yml)`", re.MULTILINE)
#: Checklist item ID -> displayed title. The IDs are the original titles and must not change: inventories
#: (verify_accepted) and readers of the JSON report rely on them.
TITLES = {
    "No Redis user without a password": "Every Redis user has a password",
    "Secrets are files of one user, shown nowhere": "Secret files are private and not exposed by docker inspect",
    "Containers have no privileges": "Containers run unprivileged",
    "SSH takes keys only, not root's": "SSH is key-only and root login is restricted",
    "Security updates install themselves": "Automatic security updates are enabled",
    "Docker runs with its updates": "Docker has been restarted since its last upgrade",
    "Certificates are in time": "Certificates are valid for at least 7 days",
    "Refused tokens reach the host's audit log": "Authentication failures reach the host's audit log",
    "The kernel records changes of rights and settings": "auditd records permission and configuration changes",
    "Open ports are the declared ones": "Open ports match the firewall's declared openings",
    "The edge refuses who has no token": "The edge requires a valid token",
    "The registry refuses who has no password": "The registry requires a valid password",
    "NETWORK_TIMEOUT_SEC fits the network": "NETWORK_TIMEOUT_SEC allows for the network's latency",
    "MAX_STALENESS_MS is decided": "MAX_STALENESS_MS is set",
    "Containers have limits": "Containers have resource limits",
    "The clock is kept": "The clock is synchronized",
    "Accepted items are items": "verify_accepted names only known items",
    "Alerts are judged": "Alert rules are evaluated",
    "Nodes flush before they answer (AOF)": "Nodes fsync the AOF before replying",
    "Backups are made and recent": "Backups are recent",
    "A restore was proven within a week": "A restore drill passed within a week",
    "A failover was proven within 90 days": "A failover drill passed within 90 days",
    "Every host answers": "Every host is reachable",
    "Every node votes, or follows one that does": "Every node is a voting member or a connected replica",
    "The zone's edge is ready on both faces": "The zone's edge is ready in CP and AP mode",
    "Health is watched from outside": "An external heartbeat monitors alerting",
    "Runbooks for common incidents are there": "Runbooks exist for common incidents",
}


def verdicts(
    reports: list[dict[str, Any]],
    accepted: dict[str, str],
    *more: dict[str, Any],
    strict: bool = True,
    pending: Sequence[str] = (),
) -> list[dict[str, Any]]:
    """Merges `reports` ({host, items: [{section, item, passed, evidence}]}).

    An item passes if it passes on every host that has it.

    `accepted`: item ID or title -> why this inventory waives it. A waived item is still checked; an unknown name fails.

    An item is pending when it is not set up or not due yet: it says so itself, or `pending` names it. Unless `strict`,
    it only warns. An item marked `warning` never fails.
    """
    ids = {title: item for item, title in TITLES.items()}
    accepted = {ids.get(name, name): reason for name, reason in accepted.items()}
    merged: dict[tuple[str, str], list[tuple[str, dict[str, Any]]]] = {}
    for report in [*reports, *more]:
        for entry in report["items"]:
            merged.setdefault((entry["section"], entry["item"]), []).append((report["host"], entry))
    rows = []
    for (section, item), entries in merged.items():
        failed = [(host, entry) for host, entry in entries if not entry["passed"]]
        warns = not strict and (item in pending or all(entry.get("pending") for _, entry in failed))
        warns = warns or all(entry.get("warning") for _, entry in failed)
        rows.append(
            {
                "section": section,
                "item": item,
                "verdict": "PASS" if not failed else "ACCEPTED" if item in accepted else "WARN" if warns else "FAIL",
                "evidence": _evidence(failed or entries)
                | ({"accepted": accepted[item]} if failed and item in accepted else {}),
            }
        )
    if unknown := sorted(set(accepted) - {row["item"] for row in rows}):
        evidence = {"inventory": f"verify_accepted names unknown items: {', '.join(unknown)}"}
        rows.append(
            {"section": "Configuration", "item": "Accepted items are items", "verdict": "FAIL", "evidence": evidence}
        )
    titled = [row | {"title": TITLES.get(str(row["item"]), row["item"])} for row in rows]
    return sorted(titled, key=lambda row: SECTIONS.index(row["section"]))


def _evidence(entries: list[tuple[str, dict[str, Any]]]) -> dict[str, str]:
    """The evidence by host, joined if a host reports the item more than once."""
    by_host: dict[str, str] = {}
    for host, entry in entries:
        by_host[host] = f"{by_host[host]}; {entry['evidence']}" if host in by_host else entry["evidence"]
    return by_host


def verdict_table(rows: list[dict[str, Any]], width: int = 100) -> list[str]:
    """Formats the rows as text: section, verdict, title and evidence. Hosts with identical evidence share a line."""
    lines = []
    for number, row in enumerate(rows):
        if number == 0 or rows[number - 1]["section"] != row["section"]:
            lines += ["", row["section"]]
        lines.append(f"  {row['verdict']}  {row['title']}")
        hosts_by_evidence: dict[str, list[str]] = {}
        for host, evidence in row["evidence"].items():
            hosts_by_evidence.setdefault(evidence, []).append(host)
        shown = list(hosts_by_evidence.items())[: 2 if row["verdict"] == "PASS" else None]
        lines += [f"        {', '.join(hosts)}: {evidence}"[: width * 3] for evidence, hosts in shown]
        if len(shown) < len(hosts_by_evidence):
            lines.append(f"        and {len(hosts_by_evidence) - len(shown)} more")
    count = {
        verdict: sum(row["verdict"] == verdict for row in rows) for verdict in ("PASS", "ACCEPTED", "WARN", "FAIL")
    }
    accepted = f"{count['ACCEPTED']} accepted, " if count["ACCEPTED"] else ""
    warned = f"{count['WARN']} with warnings, " if count["WARN"] else ""
    return [*lines, "", f"{count['PASS']} passed, {accepted}{warned}{count['FAIL']} failed"]


def host_look(variables: dict[str, Any]) -> dict[str, Any]:
    """A host's report for `verdicts`. An unreachable host gets a single failed item."""
    unreached = {
        "section": "High availability",
        "item": "Every host answers",
        "passed": False,
        "evidence": "unreachable",
    }
    return {"host": variables["inventory_hostname"], "items": variables.get("__verify_items", [unreached])}


def image_item(result: dict[str, Any]) -> dict[str, Any]:
    """Builds the checklist item for one image from the output of images/files/inspect.sh."""
    name, lines = result["item"]["key"], result.get("stdout_lines") or []
    pending = [line.split("\t")[1] for line in lines if line.startswith("pending\t")]
    packages = sum(line.startswith("deb\t") for line in lines)
    evidence = f"{name}: {packages} packages, " + (
        f"updates pending for {', '.join(pending)}" if pending else "no security update pending"
    )
    if result["rc"] != 0:
        evidence = f"{name}: could not be checked: {result['stderr'][-200:]}"
    return {
        "section": "Security",
        "item": "Images have no pending security update",
        "passed": result["rc"] == 0 and not pending,
        "evidence": evidence,
    }


def recovery_items(backups: dict[str, Any], listed: dict[str, Any]) -> list[dict[str, Any]]:
    """Builds the checklist items on whether the deployment could be recovered from its backups.

    `backups` is the variable verify_recovery. `listed` is the result of listing the newest snapshot of the inventory.
    """

    def item(title: str, problem: str, evidence: str) -> dict[str, Any]:
        return {
            "section": "Data persistence",
            "item": title,
            "passed": not problem,
            "pending": True,
            "evidence": problem or evidence,
        }

    if not backups:
        return []
    site = item(
        "Backups survive the loss of a region",
        backups["risk"] if backups["lost"] else "",
        backups["risk"] or backups["server"],
    )
    if "obstacle" in backups:
        problem = "{cause}: {fix}".format(**backups["obstacle"])
    elif "digest" not in backups:
        return [site]
    elif listed["rc"] != 0:
        problem = f"its repository cannot be read ({listed['stderr'][-200:]}): run holdfast-deploy backup -i INVENTORY"
    elif not any(backups["digest"] in snapshot.get("tags", []) for snapshot in json.loads(listed["stdout"])):
        problem = "the stored copy differs from this inventory: run holdfast-deploy backup -i INVENTORY"
    else:
        problem = ""
    return [site, item("The inventory is backed up off-site", problem, "holdfast-deploy kit prints the recovery kit")]


def _record(path: Path) -> RunRecord:
    """Reads a run record. A damaged record counts as a drill that did not pass."""
    try:
        record: RunRecord = {}
        record.update(json.loads(path.read_text()))
        return record
    except (OSError, ValueError, TypeError):
        return {"drill": True, "fault": {"kind": "unknown"}}


def _drill_summary(record: RunRecord) -> str:
    rpo = record.get("loss_window_seconds") or record["rpo_seconds"]
    lost = record.get("lost_acked_total") or (
        (record["lost_acked_writes"] or 0) + (record.get("lost_acked_after_fault") or 0)
    )
    return f"{record['started']}: RTO {record['rto_seconds']} s, RPO {rpo} s, {lost} writes lost"


def drill_item(evidence: str, now: float, has_standby: bool, days: int = 90) -> dict[str, Any]:
    """Builds the checklist item that requires a recent passed drill: a failover or, without a standby, a zone drill."""
    runbook = "dr_failover" if has_standby else "zone_drill"
    records = [_record(path) for path in Path(evidence).glob(f"*-{runbook}/record.json")]
    passed = [
        record
        for record in records
        if record.get("drill") and record.get("verdict") == "passed" and record.get("rto_seconds") is not None
    ]
    newest = max(passed, key=lambda record: record["started"], default=None)
    age = (now - datetime.fromisoformat(newest["started"]).timestamp()) / 86400 if newest else None
    summary = (
        _drill_summary(newest)
        if newest
        else "no drill has passed: see docs/drills.md to run one"
        if has_standby
        else "there is no standby region, and no zone drill has passed: see holdfast-deploy run zone_drill"
    )
    return {
        "section": "High availability",
        "item": f"A failover was proven within {days} days",
        "passed": age is not None and age <= days,
        "warning": age is not None and age <= days + 2,  # quarterly drills can be 92 days apart
        "pending": not any(record.get("drill") and (has_standby or record.get("fault")) for record in records),
        "evidence": summary,
    }


def runbooks_item(directory: str, syntax_check: dict[str, Any]) -> dict[str, Any]:
    """Checks that the incident table in README.md matches the runbooks, and that they passed --syntax-check."""
    readme = Path(directory) / "README.md"
    incidents = INCIDENT.findall(readme.read_text()) if readme.is_file() else []
    present = {path.name for path in Path(directory).glob("[!_]*.yml")}  # the others are imported plays
    wrong = [] if incidents else [f"{readme} lists no incidents"]
    wrong += [
        f"{runbook} is missing, but listed for: {incident}" for incident, runbook in incidents if runbook not in present
    ]
    wrong += [
        f"{runbook} is not listed in {readme}" for runbook in sorted(present - {runbook for _, runbook in incidents})
    ]
    if syntax_check.get("rc") != 0:
        reason = (syntax_check.get("stderr") or syntax_check.get("msg") or "").rpartition("[ERROR]: ")[2]
        wrong.append(f"syntax check failed: {' '.join(reason.split())}")
    return {
        "section": "High availability",
        "item": "Runbooks for common incidents are there",
        "passed": not wrong,
        "evidence": "; ".join(wrong or [f"{runbook}: {incident}" for incident, runbook in incidents]),
    }


def unconfigured_items(receivers: Sequence[object], heartbeat_url: str) -> list[str]:
    """The items that cannot pass until the operator sets up alerting."""
    settings = {"Alerts are defined and delivered": receivers, "Health is watched from outside": heartbeat_url}
    return [item for item, setting in settings.items() if not setting]


FILTERS = {
    "unconfigured_items": unconfigured_items,
    "verdicts": verdicts,
    "verdict_table": verdict_table,
    "host_look": host_look,
    "image_item": image_item,
    "recovery_items": recovery_items,
    "drill_item": drill_item,
    "runbooks_item": runbooks_item,
}
