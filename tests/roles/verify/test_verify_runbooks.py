"""The checklist's look at runbooks: one that is missing, that nobody would find, or that Ansible does not take fails it."""

import json
import shutil

import pytest
from plays import run_play
from role_modules import load_file
from runs import ROOT

ITEM = "Runbooks for common incidents are there"
FIRE, FLOOD = "| it burns | `fire.yml`: puts it out |\n", "| it rains, or drips | `flood.yml` |\n"
TAKEN, REFUSED = {"rc": 0, "stderr": ""}, {"rc": 4, "stderr": "[WARNING]: x\n[ERROR]: the role 'pump'\nwas not found"}


@pytest.fixture(scope="module")
def filters():
    return load_file("roles/verify/filter_plugins/verify.py")


@pytest.mark.parametrize(
    ("table", "there", "taken", "passed", "said"),
    [
        (FIRE + FLOOD, "fire flood", TAKEN, True, "fire.yml: it burns; flood.yml: it rains, or drips"),
        (FIRE + FLOOD, "fire", TAKEN, False, "flood.yml is missing, but listed for: it rains, or drips"),
        (FIRE, "fire flood", TAKEN, False, "flood.yml is not listed"),
        ("| 1 Open | checks `fire.yml` |\n", "", TAKEN, False, "README.md lists no incident"),
        (None, "fire", TAKEN, False, "README.md lists no incident"),
        (FIRE, "fire", REFUSED, False, "the role 'pump' was not found"),
        (FIRE, "fire", {"msg": "no such command"}, False, "no such command"),
    ],
)
def test_incidents_and_runbooks_belong_together(filters, tmp_path, table, there, taken, passed, said):
    if table is not None:
        (tmp_path / "README.md").write_text(f"| incident | runbook |\n| --- | --- |\n{table}")
    for name in there.split():
        (tmp_path / f"{name}.yml").touch()
    item = filters.runbooks_item(str(tmp_path), taken)
    assert item["passed"] == passed and said in item["evidence"], item


def verdict(place) -> dict:
    """The item as the role's own tasks report it, of a project whose runbooks are in `place`. Other items fail: there is no host here."""
    given = {"verify_hosts": [], "verify_node_zones": [], "verify_report_file": f"{place}/evidence/verify.json"}
    task = {"name": "Report", "ansible.builtin.import_role": {"name": "verify", "tasks_from": "report"}}
    done = run_play(place, {"vars": given | {"verify_runbooks_directory": f"{place}/runbooks"}, "tasks": [task]}, cwd=place)
    report = place / "evidence/verify.json"
    assert report.is_file(), done.stdout + done.stderr
    [item] = [item for item in json.loads(report.read_text())["items"] if item["item"] == ITEM]
    return item


@pytest.mark.long
def test_the_projects_own_runbooks_pass_and_one_that_ansible_does_not_take_fails(tmp_path):
    shutil.copytree(ROOT / "runbooks", tmp_path / "runbooks")
    for name in ("roles", "playbooks", "plugins", "ansible.cfg"):
        (tmp_path / name).symlink_to(ROOT / name)
    sound = verdict(tmp_path)
    assert sound["verdict"] == "PASS" and "restore_node.yml: A node lost its data" in sound["evidence"]["inventory"], sound
    runbook = tmp_path / "runbooks/restore_node.yml"
    runbook.write_text(runbook.read_text().replace("{name: restore, tasks_from: others}", "{name: restore, tasks_from: nobody}"))
    broken = verdict(tmp_path)
    assert broken["verdict"] == "FAIL" and "nobody" in broken["evidence"]["inventory"], broken
