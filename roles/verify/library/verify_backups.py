"""An Ansible module that checks the age of backups and restore drills in a host's metrics. Changes nothing."""

import re
import time
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

ARGUMENT_SPEC = {
    "directory": {"type": "path", "required": True},  # directory of node_exporter's textfile collector
    "nodes": {"type": "list", "elements": "str", "required": True},  # names of the host's nodes that must be backed up
    "proves": {"type": "bool", "required": True},  # whether restore drills run on this host
}

SAMPLE = re.compile(r"^(\w+)\{([^}]*)\} (\S+)$", re.M)
BACKUP, RESTORE = (
    "holdfast_backup_last_success_timestamp_seconds",
    "holdfast_backup_verified_restore_last_success_timestamp_seconds",
)
#: Maximum ages: three backup intervals, and a week plus one day for a late drill.
BACKUP_SECONDS, RESTORE_SECONDS = 900, 8 * 86400
#: These metrics exist from the first run on, whether or not it succeeded.
BACKUP_RAN, RESTORE_RAN = "holdfast_backup_last_run_success", "holdfast_backup_verified_restore_last_run_success"
#: The age of a timer's symlink here shows when it was enabled.
TIMERS = Path("/etc/systemd/system/timers.target.wants")


def samples(directory: Path) -> dict[str, dict[str, float]]:
    """Returns {metric: {label text: value}} from all backup metrics files."""
    found: dict[str, dict[str, float]] = {}
    for path in sorted(directory.glob("holdfast_backup_*.prom")):
        for name, labels, value in SAMPLE.findall(path.read_text()):
            found.setdefault(name, {})[labels] = float(value)
    return found


def enabled_within(timer: str, seconds: int, now: float) -> bool:
    link = TIMERS / f"{timer}.timer"
    return link.is_symlink() and now - link.lstat().st_mtime < seconds


def backups(metrics: dict[str, dict[str, float]], nodes: list[str], now: float) -> dict[str, Any]:
    ages = {node: now - metrics.get(BACKUP, {}).get(f'node="{node}"', 0.0) for node in nodes}
    late = [node for node, age in ages.items() if age > BACKUP_SECONDS]
    evidence = ", ".join(
        f"{node} {ages[node] / 60:.0f} min ago" if ages[node] < now else f"{node} never" for node in late or nodes
    )
    pending = bool(late) and all(
        f'node="{node}"' not in metrics.get(BACKUP_RAN, {})
        and enabled_within(f"holdfast-backup@{node}", BACKUP_SECONDS, now)
        for node in late
    )
    return {
        "section": "Data persistence",
        "item": "Backups are made and recent",
        "passed": not late,
        "pending": pending,
        "evidence": evidence + ("; the first backup is due within minutes" if pending else ""),
    }


def restores(metrics: dict[str, dict[str, float]], now: float) -> dict[str, Any]:
    proven = metrics.get(RESTORE, {})
    late = [labels for labels, when in proven.items() if now - when > RESTORE_SECONDS]
    evidence = (
        "; ".join(f"{labels}: {(now - proven[labels]) / 86400:.1f} days ago" for labels in late or proven)
        or "no restore drill has passed"
    )
    pending = (
        not proven and not metrics.get(RESTORE_RAN) and enabled_within("holdfast-restore-drill", RESTORE_SECONDS, now)
    )
    return {
        "section": "Data persistence",
        "item": "A restore was proven within a week",
        "passed": bool(proven) and not late,
        "pending": pending,
        "evidence": evidence
        + (
            "; the first weekly drill is not due yet; to run one now, use runbooks/restore_drill.yml" if pending else ""
        ),
    }


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    metrics, now = samples(Path(module.params["directory"])), time.time()
    items = [backups(metrics, module.params["nodes"], now)] if module.params["nodes"] else []
    module.exit_json(changed=False, items=[*items, *([restores(metrics, now)] if module.params["proves"] else [])])


if __name__ == "__main__":
    main()
