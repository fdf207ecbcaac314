"""The first command of each alert's page can be typed on the hosts. For playbooks: tests/runbooks/test_typed_commands.py."""

import re
import shlex
from collections.abc import Iterable

import pytest
from clients import ROOT

#: What an alert fills in.
NAMES = {
    "node": "db_g1",
    "container": "app_cp_1",
    "instance": "localhost",
    "host": "localhost",
    "name": "docker.service",
    "mode": "cp",
    "domain": "kv.lab.test",
}
#: On which hosts the rest is typed: monitors and name servers.
OTHERS = ("lab-ops1", "lab-dr1")
#: The lab keeps no time, its first backup may still be due, and no runbook is at work.
NOT_HERE = r"chronyc|holdfast-backup|runbook\.lock"
MISSING = r"not found|could not be found|no such|unknown|usage|unrecognized|invalid"
TIMED_OUT = 124


def first_commands() -> dict[str, str]:
    found = {page.stem: re.search(r"^\$ (.*)$", page.read_text(), re.M) for page in ROOT.glob("docs/alerts/*.md")}
    typed = {name: match[1] for name, match in found.items() if match and not match[1].startswith(("holdfast-deploy", "ssh ", "dig "))}
    there = {name: command for name, command in typed.items() if not re.search(NOT_HERE, command)}
    return {name: re.sub(r"<([\w ]+)>", lambda label: NAMES[label[1]], command) for name, command in there.items()}


def problems(lab, host_name: str, commands: Iterable[str], limit_sec: int = 120) -> dict[str, str]:
    """What each command that does not work there says. The limit is for one that never ends, not for a slow machine."""
    wrong = {}
    for command in sorted(set(commands)):
        done = lab.host(host_name).run(f"timeout {limit_sec} bash -c {shlex.quote(command)} 2>&1 < /dev/null")
        assert done.rc != TIMED_OUT, f"{command} does not end on {host_name}"
        if re.search(MISSING, said := done.stdout[-300:], re.I):
            wrong[command] = said
    return wrong


def test_the_first_command_of_each_page_can_be_typed(lab):
    commands = first_commands()
    assert len(commands) > 25
    left = problems(lab, "lab-a1", commands.values())
    for host_name in OTHERS:
        left = problems(lab, host_name, left)
    assert {page: left[command] for page, command in commands.items() if command in left} == {}


def test_a_command_that_is_wrong_or_never_ends_is_noticed(lab):
    assert problems(lab, "lab-a1", ["docker logs nobody"])
    with pytest.raises(AssertionError, match="does not end"):
        problems(lab, "lab-a1", ["journalctl --follow"], limit_sec=1)
