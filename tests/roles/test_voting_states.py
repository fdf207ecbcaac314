"""Roles duplicate the service's list of voting guard states, because Jinja and host modules cannot import it."""

import ast
import re

from holdfast.nodes.guard import RECOVERING, VOTING
from runs import ROOT


def test_roles_and_service_agree_on_the_voting_states():
    found = {path: re.search(r"^VOTING\b.*?= (.*)", path.read_text(), re.M) for path in ROOT.glob("roles/*/*/*.py")}
    states = {path.name: set(ast.literal_eval(match[1])) for path, match in found.items() if match}
    for path in ROOT.glob("roles/*/vars/main.yml"):
        for number, listed in enumerate(re.findall(r"in (\['member'.*?\])", path.read_text())):
            states[f"{path} {number}"] = set(ast.literal_eval(listed)) - {RECOVERING}
    assert states and states == {name: set(VOTING) for name in states}
