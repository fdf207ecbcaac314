"""Declared arguments, and the example in docs/runbook-engine.md."""

import re
import shlex
import subprocess
import sys

import pytest
from holdfast_ops.rollout.batches import rollback_batches
from holdfast_ops.runbook import declaration, validation

from tests.support import ROOT
from tests.support.loaded_ansible import playbook
from tests.support.runbook_stage import Stage, plays
from tests.support.runs import RUNBOOK, Runs

GROUPS = {"zones": ["a1"], "operations": ["o1"], "region_east": ["a1"]}


def test_the_documented_runbook_works(tmp_path):
    runs, motd = Runs(tmp_path), tmp_path / "motd"
    example, *_ = re.findall(r"```yaml\n(.*?)```", (ROOT / "docs/runbook-engine.md").read_text(), re.S)
    (file := tmp_path / "runbooks/post_notice.yml").write_text(example.replace("/etc/motd", str(motd)))
    (tmp_path / "zones").write_text("[zones]\na1 ansible_connection=local ansible_become=False\n")
    motd.touch()
    [options] = re.findall(r"# Command: .* INVENTORY (.*)", example)
    done = playbook(
        file, "-i", tmp_path / "hosts.yml", "-i", tmp_path / "zones", *shlex.split(options), "-e", "confirm=a1"
    )
    assert done.returncode == 0 and motd.read_text() == "disk swap at 14:00\n", done.stdout + done.stderr
    assert runs.records()[0]["verdict"] == "passed" and not runs.lock("a1")


def test_help_lists_the_declared_arguments():
    output = subprocess.check_output(
        [sys.executable, ROOT / "bin/holdfast-deploy", "run", "dr_follow", "--help"], text=True
    )
    assert re.findall(r"^  (\w+)=", output, re.M) == ["to", "replay", "confirm", "reason", "take_over_lock"]


@pytest.mark.parametrize(
    ("runbook", "accepted", "refused"),
    [
        (
            "dr_failover",
            "to=east drill=yes fault=link by=itself accept_data_loss=0",
            "drill=no fault=none by= accept_data_loss=lots",
        ),
        ("dr_follow", "to=east replay=", "to=west replay=all"),
        ("deploy", "to=3F2A91C2", "to=3f2a91c2x"),
        ("restore_node", "host=a1 node=a1 undo=run", "host=o1 node= to=newest to="),
        ("restore_region", "to= undo=run abandon=", "abandon=run undo="),
        ("rotate_certificates", "renew=leaves stage=any", "renew=ca"),
        ("rotate_secrets", "stage=use only=redis,tokens", "only=redis,all"),
        ("zone_drill", "drill_zone=0 drill=on", "drill=no fault=link"),
    ],
)
def test_one_wrong_argument_spoils_a_valid_command(runbook, accepted, refused):
    def errors(typed):
        variables = dict(pair.split("=") for pair in typed.split())
        return validation.errors(plays(runbook)[0]["vars"]["runbook_arguments"], variables, GROUPS)

    assert errors(accepted) == []
    assert [pair for pair in refused.split() if not errors(f"{accepted} {pair}")] == []


@pytest.mark.parametrize(
    "fields", [{"requird": True}, {"required": "no"}, {"type": "hots"}, {"choices": "ab"}, {"when": "other=1"}]
)
def test_a_mistake_in_a_declaration_is_an_error(fields):
    with pytest.raises(ValueError, match="mine"):
        declaration.parse({"mine": {"help": "any"} | fields})


def test_the_help_names_a_runbook_whose_declaration_is_not_a_mapping(tmp_path):
    (runbook := tmp_path / "mine.yml").write_text("[{vars: {runbook_arguments: [to]}}]")
    with pytest.raises(SystemExit, match=r"mine\.yml: runbook_arguments"):
        declaration.print_help(str(runbook))


def test_a_runbook_without_a_declaration_keeps_its_checks_and_the_old_output_names(tmp_path):
    runs = Runs(tmp_path)
    check = """- hosts: all
  tasks: [{ansible.builtin.import_role: {name: evidence, tasks_from: arguments}, run_once: true}]
  vars: {evidence_arguments: [{right: "{{ stage != 'drop' }}", say: "{{ __evidence_run.runbook }} is TOO_EARLY"}]}"""
    (tmp_path / "runbooks/move.yml").write_text(f"# Options: stage=use\n{check}{RUNBOOK}")
    for option, expected in (("stage=DROP", "move is TOO_EARLY"), ("dry_run=true", "--check")):
        code, output = runs.run("-e", option)
        assert code == 2 and expected in output.rpartition("Cause:")[2] and not runs.records(), output


@pytest.fixture(scope="module")
def stage(tmp_path_factory):
    return Stage(tmp_path_factory.mktemp("stage"))


@pytest.mark.parametrize("option", ["--skip-tags=always", "--tags=untagged"])
def test_tags_cannot_bypass_the_checks(stage, option):
    refused = stage.run("dr_failover", option)
    assert refused.code == 2 and not refused.called, refused.output


def test_a_rollback_takes_one_zone_of_each_region_and_then_two():
    assert rollback_batches(list("abcdefg"), ["east"] * 5 + ["west"] * 2) == [["a", "f"], ["b", "c", "g"], ["d", "e"]]
