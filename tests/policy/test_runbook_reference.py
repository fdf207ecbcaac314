"""The reference of runbooks is current."""

import shutil

import pytest
from holdfast_cli.dev.runbook_reference import PAGE, generate

from tests.policy.rules import break_tree
from tests.support import ROOT


def test_the_reference_is_current():
    assert (ROOT / PAGE).read_text() == generate(ROOT), (
        "run: PYTHONPATH=cli python -m holdfast_cli.dev.runbook_reference"
    )


@pytest.mark.parametrize(
    ("old", "new", "shown"),
    [
        ("# Impact: ", "# Impact: <a|b>\n#   docs/lab.md ", r"**Impact:** \<a\|b\> [lab.md](lab.md) "),
        ("# Rollback: ", "# Rollback: restore_node.yml, site.yml, ", "[restore_node](#restore_node), site.yml, "),
        (
            "    runbook_arguments:\n",
            "    runbook_arguments:\n      lamp: {choices: [a, b], required: true, help: a bulb}\n",
            r"| `lamp=a\|b` | required | a bulb |",
        ),
    ],
)
def test_the_reference_reflects_the_header_and_the_arguments(tmp_path, old, new, shown):
    (tmp_path / "runbooks").mkdir()
    shutil.copy(ROOT / "runbooks/restore_node.yml", tmp_path / "runbooks")
    assert shown in generate(break_tree(tmp_path, "runbooks/restore_node.yml", old, new))
