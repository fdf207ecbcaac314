"""Every command in the docs is valid: `holdfast` accepts its arguments, and each playbook exists and knows its
variables.
"""

import pytest
from holdfast_cli.dev.lint import project_files

from tests.support import ROOT
from tests.support.typed_commands import code, problem

PAGES = [file for file in project_files(ROOT) if file.suffix == ".md" and file.name != "CHANGELOG.md"]


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.stem)
def test_every_documented_command_is_valid(page):
    # an example, which test_engine.py runs
    commands = [command for command in code(page.read_text()) if "post_notice" not in command]
    assert {command: reason for command in commands if (reason := problem(command))} == {}


@pytest.mark.parametrize(
    ("text", "wrong"),
    [
        ("`holdfast health`", False),
        ("```console\n$ sudo holdfast region fence --epoch <n> --reason x; ls\n```\n", False),
        ("`ansible-playbook runbooks/restore_node.yml -i inventories/<env> -e node=<node> -e to=newest`", False),
        ("`holdfast-deploy run restore_node -i INVENTORY -e node=db_g1`", False),
        ("`holdfast-deploy run restore_node -i INVENTORY -e nodde=a`", True),
        ("`holdfast-deploy restore_node -i INVENTORY`", True),
        ("`holdfast-deploy run dr_follow -i INVENTORY -e to=west -e reason=drill`", True),
        ("`holdfast-deploy run restore_nodes`", True),
        ("`holdfast heal`", True),
        ("```console\n$ ls; holdfast region fence --epoch\n```\n", True),
        ("`runbooks/restore_nodes.yml`", True),
        ("`ansible-playbook runbooks/restore_node.yml -i inventories/<env> -e nodde=a`", True),
    ],
)
def test_control_invalid_commands_are_detected(text, wrong):
    assert [bool(problem(command)) for command in code(text) if problem(command)] == [True] * wrong
