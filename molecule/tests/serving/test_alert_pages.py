"""The first command on each alert page runs on the hosts. tests/runbooks covers the commands that run playbooks."""

import re
import shlex
from collections.abc import Iterable

import pytest

from tests.support import ROOT

#: Values for the placeholders that an alert's labels would fill.
NAMES = {
    "node": "db_g1",
    "container": "app_cp_1",
    "instance": "localhost",
    "host": "localhost",
    "name": "docker.service",
    "mode": "cp",
    "domain": "kv.lab.test",
}
#: The hosts that are monitors and name servers. A command that fails on a zone host is retried on them.
OTHERS = ("lab-ops1", "lab-dr1")
#: Commands that match are skipped, because the lab runs no NTP daemon, may have no backup yet, and holds no runbook
#: lock.
NOT_HERE = r"chronyc|holdfast-backup|runbook\.lock"
MISSING = r"not found|could not be found|no such|unknown|usage|unrecognized|invalid"
TIMED_OUT = 124


def first_commands() -> dict[str, str]:
    found = {page.stem: re.search(r"^\$ (.*)$", page.read_text(), re.M) for page in ROOT.glob("docs/alerts/*.md")}
    typed = {
        name: match[1]
        for name, match in found.items()
        if match and not match[1].startswith(("holdfast-deploy", "ssh ", "dig "))
    }
    there = {name: command for name, command in typed.items() if not re.search(NOT_HERE, command)}
    return {name: re.sub(r"<([\w ]+)>", lambda label: NAMES[label[1]], command) for name, command in there.items()}


def problems(lab, host_name: str, commands: Iterable[str], limit_sec: int = 120) -> dict[str, str]:
    """Run the commands on the host, and return {command: output} for those with a usage or not-found error.

    Fail if one hangs.
    """
    wrong = {}
    for command in sorted(set(commands)):
        done = lab.host(host_name).run(f"timeout {limit_sec} bash -c {shlex.quote(command)} 2>&1 < /dev/null")
        assert done.rc != TIMED_OUT, f"{command} does not end on {host_name}"
        if re.search(MISSING, output := done.stdout[-300:], re.I):
            wrong[command] = output
    return wrong


def test_first_command_of_each_alert_page_is_valid(lab):
    commands = first_commands()
    assert len(commands) > 25
    left = problems(lab, "lab-a1", commands.values())
    for host_name in OTHERS:
        left = problems(lab, host_name, left)
    assert {page: left[command] for page, command in commands.items() if command in left} == {}


def test_invalid_or_hanging_command_is_detected(lab):
    assert problems(lab, "lab-a1", ["docker logs nobody"])
    with pytest.raises(AssertionError, match="does not end"):
        problems(lab, "lab-a1", ["journalctl --follow"], limit_sec=1)
