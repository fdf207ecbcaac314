"""The checklist fails if a runbook is missing, is not listed in the README, or fails Ansible's syntax check."""

import json
import shutil

import pytest
from holdfast_ops import checklist

from tests.support import ROOT
from tests.support.plays import run_play

ITEM = "Runbooks for common incidents are there"
FIRE, FLOOD = "| it burns | `fire.yml`: puts it out |\n", "| it rains, or drips | `flood.yml` |\n"
SYNTAX_OK, SYNTAX_ERROR = (
    {"rc": 0, "stderr": ""},
    {"rc": 4, "stderr": "[WARNING]: x\n[ERROR]: the role 'pump'\nwas not found"},
)


@pytest.mark.parametrize(
    ("table", "files", "syntax_check", "passed", "expected"),
    [
        (FIRE + FLOOD, "fire flood", SYNTAX_OK, True, "fire.yml: it burns; flood.yml: it rains, or drips"),
        (FIRE + FLOOD, "fire", SYNTAX_OK, False, "flood.yml is missing, but listed for: it rains, or drips"),
        (FIRE, "fire flood", SYNTAX_OK, False, "flood.yml is not listed"),
        ("| 1 Open | checks `fire.yml` |\n", "", SYNTAX_OK, False, "README.md lists no incident"),
        (None, "fire", SYNTAX_OK, False, "README.md lists no incident"),
        (FIRE, "fire", SYNTAX_ERROR, False, "the role 'pump' was not found"),
        (FIRE, "fire", {"msg": "no such command"}, False, "no such command"),
    ],
)
def test_the_incident_table_must_match_the_runbook_files(tmp_path, table, files, syntax_check, passed, expected):
    if table is not None:
        (tmp_path / "README.md").write_text(f"| incident | runbook |\n| --- | --- |\n{table}")
    for name in files.split():
        (tmp_path / f"{name}.yml").touch()
    item = checklist.runbooks_item(str(tmp_path), syntax_check)
    assert item["passed"] == passed and expected in item["evidence"], item


def verdict(place) -> dict:
    """Run the role's report on the runbooks in `place`, and return this item.

    Other items fail, because there are no hosts.
    """
    given = {"verify_hosts": [], "verify_node_zones": [], "verify_report_file": f"{place}/evidence/verify.json"}
    task = {"name": "Report", "ansible.builtin.import_role": {"name": "verify", "tasks_from": "report"}}
    done = run_play(
        place, {"vars": given | {"verify_runbooks_directory": f"{place}/runbooks"}, "tasks": [task]}, cwd=place
    )
    report = place / "evidence/verify.json"
    assert report.is_file(), done.stdout + done.stderr
    [item] = [item for item in json.loads(report.read_text())["items"] if item["item"] == ITEM]
    return item


def test_imported_plays_need_no_row_in_the_incident_table():
    item = checklist.runbooks_item(str(ROOT / "runbooks"), {"rc": 0})
    assert item["passed"], item["evidence"]


@pytest.mark.long
def test_the_shipped_runbooks_pass_and_a_broken_one_fails(tmp_path):
    shutil.copytree(ROOT / "runbooks", tmp_path / "runbooks")
    for name in ("roles", "playbooks", "plugins", "ansible.cfg"):
        (tmp_path / name).symlink_to(ROOT / name)
    sound = verdict(tmp_path)
    assert sound["verdict"] == "PASS" and "restore_node.yml: A node lost its data" in sound["evidence"]["inventory"], (
        sound
    )
    runbook = tmp_path / "runbooks/restore_node.yml"
    runbook.write_text(runbook.read_text().replace("tasks_from: others", "tasks_from: nobody"))
    broken = verdict(tmp_path)
    assert broken["verdict"] == "FAIL" and "nobody" in broken["evidence"]["inventory"], broken
