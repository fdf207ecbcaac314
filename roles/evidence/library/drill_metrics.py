#!/usr/bin/python
"""Merges the latest drill results of all operators into one file for node_exporter's textfile collector.

Keeps each runbook's latest drill and latest passed drill, by end time, from any control machine.
The file is replaced atomically under an flock of its directory, so scrapes see no partial file and concurrent runs lose
nothing.

Returns:
    path (str): The file.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import re
import time
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.holdfast_textfile import write

ARGUMENT_SPEC = {
    "directory": {"type": "path", "required": True},  # directory of the textfile collector; made when it is not there
    "text": {"type": "str", "required": True},  # what `holdfast evidence metrics` printed
}

FILE = "holdfast_drills.prom"
SERIES = re.compile(r'(holdfast_drill_\w+)\{runbook="((?:[^"\\]|\\.)*)"\} ([0-9.]+)')
#: Metrics that are merged as a unit: the timestamp that decides which drill is newer -> that drill's other metrics.
GROUPS = {
    "holdfast_drill_last_success_timestamp_seconds": (
        "holdfast_drill_rto_seconds",
        "holdfast_drill_rpo_seconds",
        "holdfast_drill_loss_window_seconds",
    ),
    "holdfast_drill_last_run_timestamp_seconds": ("holdfast_drill_last_run_success",),
}
#: Ignore a timestamp that is more than this far in the future: it comes from a wrong clock, and would never be
#: superseded.
MAX_AHEAD_SECONDS = 3600
Drills = dict[tuple[str, str], dict[str, str]]


def read(text: str, now: float) -> Drills:
    """Returns {(timestamp metric, runbook): {metric: value}}. Ignores other lines, and drills from the future."""
    found: dict[str, dict[str, str]] = {}
    for line in text.splitlines():
        if match := SERIES.fullmatch(line):
            found.setdefault(match[2], {})[match[1]] = match[3]
    drills: Drills = {}
    for runbook, values in found.items():
        for time_metric, others in GROUPS.items():
            if time_metric in values and float(values[time_metric]) <= now + MAX_AHEAD_SECONDS:
                drills[time_metric, runbook] = {name: values[name] for name in (time_metric, *others) if name in values}
    return drills


def merge(existing: str, incoming: str, now: float) -> str:
    newest = read(existing, now)
    for (time_metric, runbook), values in read(incoming, now).items():
        current = newest.get((time_metric, runbook))
        if current is None or float(values[time_metric]) >= float(current[time_metric]):
            newest[time_metric, runbook] = values
    lines = []
    for time_metric, others in GROUPS.items():
        for metric in (time_metric, *others):
            lines += [line for line in incoming.splitlines() if re.match(rf"# (HELP|TYPE) {metric} ", line)]
            lines += [
                f'{metric}{{runbook="{runbook}"}} {values[metric]}'
                for (group, runbook), values in sorted(newest.items())
                if group == time_metric and metric in values
            ]
    return "\n".join(lines) + "\n"


def land(directory: Path, incoming: str) -> bool:
    """Merges the `incoming` metrics into the file, and returns whether it changed.

    Raises OSError, or ValueError if `incoming` lacks a required metric. The old file is kept in both cases.
    """
    if missing := [time_metric for time_metric in GROUPS if f"# TYPE {time_metric} " not in incoming]:
        raise ValueError(f"the input lacks {' and '.join(missing)}")
    directory.mkdir(parents=True, exist_ok=True)
    with contextlib.ExitStack() as stack:
        descriptor = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
        stack.callback(os.close, descriptor)
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        path = directory / FILE
        existing = path.read_text(errors="replace") if path.exists() else ""
        merged = merge(existing, incoming, time.time())
        if merged == existing:
            return False
        write(path, merged)
    return True


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC)
    directory = Path(module.params["directory"])
    try:
        changed = land(directory, module.params["text"])
    except (OSError, ValueError) as error:
        reason = error.strerror if isinstance(error, OSError) else error
        module.fail_json(msg=f"{directory / FILE} cannot be written: {reason}. The previous file is unchanged.")
    module.exit_json(changed=changed, path=str(directory / FILE))


if __name__ == "__main__":
    main()
