"""Two operators, each with a clone of the inventory.

A run from a stale clone is refused or gets a warning, and both operators receive run records through the monitor.
"""

import json

import pytest

from tests.support.git_clones import clone, commit, git
from tests.support.loaded_ansible import playbook
from tests.support.runs import REASON, Runs, runbook_with

DEPLOY = (
    "- {hosts: 'one:two', gather_facts: false, tasks: [{ansible.builtin.import_role: {name: evidence, tasks_from: "
    "deployed}}]}\n"
)


@pytest.fixture
def team(tmp_path):
    """Anna has deployed a commit that Ben lacks."""
    Runs(tmp_path)
    (tmp_path / "runbooks/deploy.yml").write_text(runbook_with(applies_inventory=True))
    (tmp_path / "site.yml").write_text(DEPLOY)
    (anna := tmp_path / "anna").mkdir()
    (tmp_path / "hosts.yml").rename(anna / "hosts.yml")
    commit(anna)
    clone(anna, tmp_path / "ben")
    (anna / "images.lock.yml").write_text("app: new\n")
    commit(anna)
    assert run(tmp_path, "anna", "site.yml")[0] == 0
    return tmp_path


def run(place, operator, file, *arguments, **variables):
    given = json.dumps({"confirm": "east", "ticks": 0, "evidence_directory": f"{place}/{operator}-records"} | variables)
    done = playbook(place / file, "-i", place / operator, "-e", REASON, "-e", given, *arguments)
    return done.returncode, done.stdout + done.stderr


def test_a_playbook_refuses_a_stale_checkout_until_it_is_pulled(team):
    marker = (team / "locks/one/deployed.json").read_text()
    code, output = run(team, "ben", "site.yml")
    assert code == 2 and "pull" in output and (team / "locks/one/deployed.json").read_text() == marker, output
    git(team / "ben", "pull", "--quiet")
    code, output = run(team, "ben", "site.yml")
    assert code == 0 and "changed=1" not in output, output


@pytest.mark.long
def test_a_stale_checkout_blocks_only_deploying_runbooks_and_needs_only_one_override(team):
    code, output = run(team, "ben", "runbooks/move.yml")
    assert code == 0 and "WARNING" in output and "pull" in output, output
    code, output = run(team, "ben", "runbooks/deploy.yml")
    assert code == 2 and "accept_stale_checkout=true" in output and not list(team.glob("locks/*/runbook.lock")), output
    assert run(team, "ben", "runbooks/deploy.yml", "-e", "accept_stale_checkout=true")[0] == 0
    assert run(team, "ben", "site.yml")[0] == 0


@pytest.mark.long
def test_run_records_are_shared_through_the_monitor_but_exported_data_is_not(team):
    shared = {"evidence_records_directory": f"{team}/monitor"}
    code, output = run(team, "anna", "runbooks/move.yml", evidence_records_hosts=["dead"], **shared)
    assert code == 0 and "Could not send the record to dead" in output, output
    [first] = team.glob("anna-records/*-move")
    (first / "only-there.jsonl").write_text("a user's value\n")
    assert (
        run(team, "anna", "runbooks/other.yml", drill=True, drills=True, evidence_records_hosts=["two"], **shared)[0]
        == 0
    )
    assert run(team, "ben", "runbooks/move.yml", broken=True, evidence_records_hosts=["two"], **shared)[0] == 2
    for directory in (team / "monitor", team / "ben-records"):
        verdicts = [json.loads(file.read_text())["verdict"] for file in sorted(directory.glob("*/record.json"))]
        assert len(verdicts) == 3 and verdicts[::2] == ["passed", "failed"]
        [report] = directory.glob("*/report.html")
        assert f"{report.parent.name}/report.html" in (directory / "index.html").read_text()
        assert not list(directory.rglob("*.jsonl"))
