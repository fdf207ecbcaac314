"""Picks the warnings out of Ansible's output, for commands that keep the rest in a log."""

import json
import re

#: A debug task's message that starts with WARNING.
FROM_TASK = re.compile(r'"msg": ("WARNING: .*")')
#: Warnings that a correct deployment gets: some groups are optional, and new hosts have no directory for Ansible yet.
EXPECTED = re.compile(r"Could not match supplied host pattern|Module remote_tmp ")


def in_line(line: str) -> str:
    """The warning in this line, from a task, a module or Ansible itself; empty if there is none."""
    if match := FROM_TASK.fullmatch(line.strip()):
        return str(json.loads(match[1]))
    if line.startswith("[WARNING]: ") and not EXPECTED.search(line):
        return line.replace("[WARNING]", "WARNING", 1).strip()
    return ""


def in_output(output: str) -> dict[str, str]:
    """Each warning, with the file and line that Ansible names below it, if any."""
    lines = re.findall(r"^(.+)(?:\nOrigin: (.*))?", output, re.M)
    return {warning: origin for line, origin in lines if (warning := in_line(line))}
