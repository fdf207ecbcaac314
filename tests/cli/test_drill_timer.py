"""The example systemd unit for a scheduled drill has valid commands, including the commented-out ones."""

import re

from tests.support import ROOT
from tests.support.typed_commands import problem


def test_the_units_commands_are_valid_and_the_first_checks_health():
    commands = re.findall(
        r"^#?ExecStart\w*=/\S+/(holdfast-deploy .*)", (ROOT / "docs/examples/holdfast-drill.service").read_text(), re.M
    )
    assert commands[0].split()[1] == "health"
    assert [problem(command) for command in commands] == [""] * 4
