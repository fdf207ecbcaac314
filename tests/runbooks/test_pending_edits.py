"""A runbook either leaves the inventory's pending edits alone, or compares and checks them as site.yml does."""

import json

import pytest
from holdfast_ops.runbook import declaration

from tests.support.runbook_stage import IMPORT, RUNBOOK_ARGUMENTS, Stage, entries, plays
from tests.support.runs import RUNBOOK, Runs

#: These entry points write a host's files from the inventory.
APPLYING = {f"{role}/main" for role in ("app", "edge", "redis_node", "firewall", "monitoring")}
APPLYING |= {"pki/reload", "pki/renew", "rotation/roll_out"}


def properties(runbook):
    return declaration.parse_properties(plays(runbook)[0]["vars"].get(declaration.PROPERTIES, {}))


@pytest.mark.parametrize("runbook", RUNBOOK_ARGUMENTS)
def test_a_runbook_declares_whether_it_applies_the_inventory(runbook):
    imports_playbooks = any(play.get(IMPORT, "").startswith("../playbooks/") for play in plays(runbook))
    applies = imports_playbooks or any(APPLYING.intersection(entries(play)) for play in plays(runbook))
    assert properties(runbook)["applies_inventory"] == applies


@pytest.mark.parametrize("runbook", ["deploy", "rotate_certificates", "rotate_secrets", "switch_format"])
def test_each_host_that_gets_the_inventory_is_checked_before_the_next(runbook):
    for play in (play for play in plays(runbook) if APPLYING.intersection(entries(play))):
        steps = [entry for entry in entries(play) if entry in APPLYING or entry.startswith("safeguards/")]
        assert (play["serial"], steps[0], steps[-1]) == (1, "safeguards/begin", "safeguards/end")


def test_a_refused_comparison_stops_the_runbook_before_any_other_step(tmp_path):
    run = Stage(tmp_path / "stage").run("rotate_secrets", broken="safeguards/compare")
    assert (run.code, run.called[-1][1]) == (2, "safeguards/compare")


@pytest.mark.parametrize("declared", [{"emergancy": True}, {"emergency": "no"}, ["emergency"]])
def test_a_mistake_in_the_properties_is_refused(declared):
    with pytest.raises(ValueError, match="emergency"):
        declaration.parse_properties(declared)


def test_deployed_values_override_the_inventory_but_not_the_operator(tmp_path):
    runs = Runs(tmp_path)
    deployed = {"holdfast_evidence": {"deployed_values": {"drills": "deployed", "port": "deployed"}}}
    write = {"content": "{{ hostvars.two.drills }} {{ port }}", "dest": f"{tmp_path}/used"}
    tasks = [{"ansible.builtin.set_stats": {"data": deployed}}, {"ansible.builtin.copy": write}]
    play = json.dumps({"name": "2 Preflight", "hosts": "one", "gather_facts": False, "tasks": tasks})
    (tmp_path / "runbooks/move.yml").write_text(RUNBOOK.replace("- name: 3 Confirm", f"- {play}\n- name: 3 Confirm"))
    code, output = runs.run("-e", "port=given")
    assert (code, (tmp_path / "used").read_text()) == (0, "deployed given"), output
