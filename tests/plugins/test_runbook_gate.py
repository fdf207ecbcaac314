"""The phase gate: no phase starts after a failure on any host. Real runbooks, with the stubs of runbook_stage.py."""

import pytest
from holdfast_ops.runbook import validation

from tests.support import ROOT, plans
from tests.support.loaded_ansible import playbook
from tests.support.role_sources import runbooks
from tests.support.runbook_stage import RUNBOOK_ARGUMENTS, Stage, phase_of, plays

RUNBOOKS = sorted(path.stem for path in runbooks(ROOT))
#: `bin/test` covers dr_failover, and `bin/test proofs` the other runbooks.
EACH_RUNBOOK = [pytest.param(name, marks=[] if name == "dr_failover" else pytest.mark.long) for name in RUNBOOKS]
#: Each runbook's required arguments, with an invalid value for each.
INVALID_ARGUMENTS = {
    "dr_failover": {"to": "wset"},
    "dr_failback": {"to": "north"},
    "dr_follow": {"to": "north"},
    "open_region": {"to": "north"},
    "replace_host": {"host": "b9"},
    "restore_key": {"mode": "pc", "key": "", "to": "yesterday"},
    "restore_node": {"host": "a9", "node": "", "to": ""},
    "restore_region": {"to": "yesterday"},
    "roll_back": {"to": "yesterday"},
    "rotate_certificates": {"renew": "leafs"},
    "rotate_secrets": {"stage": "using"},
}


@pytest.fixture(scope="module")
def stage(tmp_path_factory: pytest.TempPathFactory) -> Stage:
    return Stage(tmp_path_factory.mktemp("stage"))


def required(run):
    """The plays that the run reached, except those that tolerate unreachable hosts."""
    return [play for play in run.reached if not plays(run.runbook)[play].get("ignore_unreachable")]


def test_every_runbook_has_test_arguments():
    """A new runbook is tested automatically, once RUNBOOK_ARGUMENTS has its arguments."""
    assert sorted(RUNBOOK_ARGUMENTS) == RUNBOOKS, "add the new runbook to RUNBOOK_ARGUMENTS in runbook_stage.py"


@pytest.mark.parametrize("runbook", EACH_RUNBOOK)
def test_no_phase_begins_after_one_that_failed(stage, runbook):
    baseline = stage.clean_run(runbook)
    assert baseline.code == 0 and baseline.records[0]["verdict"] == "passed" and len(baseline.reached) > 1, (
        baseline.output
    )
    steps = [(play, *baseline.first_call(play)) for play in required(baseline)]
    for (play, _, host), result in zip(
        steps, stage.runs(runbook, [{"broken": call} for _, call, _ in steps]), strict=True
    ):
        assert result.code == 2 and result.reached == [other for other in baseline.reached if other <= play], (
            result.output
        )
        phase = f"phase {phase_of(plays(runbook)[play])}"
        assert (
            f"The run ended in {phase}, as {host} failed at" in result.output and "INCOMPLETE" not in result.output
        ), result.output
        assert result.records or phase == "phase 1 Open", "a run that has locked a host must leave a record"
        for record in result.records:
            assert (record["verdict"], record["failed_phase"], record["failed_hosts"]) == ("failed", phase, [host]), (
                record
            )
            assert host in record["stopped"] and record["run"] in (stage.place / "freed").read_text(), (
                "the lock must be released"
            )


@pytest.mark.parametrize("runbook", EACH_RUNBOOK)
def test_no_phase_begins_after_one_that_did_not_reach_its_hosts(stage, runbook):
    """Only the Open phase may drop an unreachable host, and only if its play does not need every host."""
    baseline = stage.clean_run(runbook)
    groups = [("b1",), ("d1",), ("o1",)]
    for [dead], result in zip(groups, stage.runs(runbook, [{"dead": group} for group in groups]), strict=True):
        needed = [play for play in required(baseline) if dead in baseline.hosts(play)]
        if not needed:
            assert (result.code, required(result)) == (0, required(baseline)), result.output
            continue
        first = plays(runbook)[needed[0]]
        if phase_of(first) == "1 Open" and "any_errors_fatal" not in first and baseline.hosts(needed[0]) != [dead]:
            assert result.code == 4 and dead not in [host for _, _, host in result.called], result.output
            continue
        assert result.code != 0 and max(result.reached, default=0) <= needed[0], result.output
        assert f"The run ended in phase {phase_of(first)}, as {dead} did not answer" in result.output, result.output


@pytest.mark.parametrize(("runbook", "invalid"), INVALID_ARGUMENTS.items())
def test_the_declaration_rejects_missing_or_invalid_arguments(runbook, invalid):
    declared = plays(runbook)[0]["vars"]["runbook_arguments"]
    groups = {"zones": ["a1", "b1", "d1"], "region_east": ["a1", "b1"], "region_west": ["d1"]}
    for given in ({}, dict.fromkeys(invalid, ""), invalid):
        errors = " ".join(validation.errors(declared, given, groups))
        assert all(f"-e {argument}=" in errors for argument in invalid), errors


@pytest.mark.parametrize(
    "runbook",
    [
        pytest.param(name, marks=[] if name in ("dr_failover", "restore_key") else pytest.mark.long)
        for name in INVALID_ARGUMENTS
    ],
)
def test_missing_or_invalid_arguments_are_explained_before_any_change(stage, runbook):
    needed = INVALID_ARGUMENTS[runbook]
    for refused in stage.runs(runbook, [{"without": tuple(needed)}, dict.fromkeys(needed, ""), needed]):
        assert refused.code == 2 and not refused.called and not refused.records, refused.output
        for argument in needed:
            assert f"-e {argument}=" in refused.output, refused.output
        assert "Nothing was changed." in refused.output and "is undefined" not in refused.output, refused.output


@pytest.mark.parametrize("runbook", EACH_RUNBOOK)
def test_a_runbook_without_a_reason_is_refused(stage, runbook):
    refused = stage.run(runbook, without=("reason",))
    assert refused.code == 2 and not refused.called and "8 characters" in refused.output, refused.output


@pytest.mark.long
def test_a_rollout_stores_the_inventory_and_is_not_rolled_back_if_it_cannot(stage):
    baseline = stage.clean_run("deploy")
    [play] = [play for play, entry, host in baseline.called if (entry, host) == ("backup/inventory", "o1")]
    result = stage.run("deploy", broken=baseline.first_call(play)[0])
    assert (result.code, result.records[0]["verdict"]) == (0, "passed") and "holdfast-deploy backup" in result.output, (
        result.output
    )


def test_a_rollback_starts_with_one_zone_of_each_region(stage):
    baseline = stage.clean_run("roll_back")
    steps = {"app/change_version": "change", "app/ready": "wait"}
    called = [f"{steps[entry]} {host}" for _, entry, host in baseline.called if entry in steps]
    assert called == ["change a1", "change d1", "wait a1", "wait d1", "change b1", "wait b1"], baseline.output


def test_heal_data_asks_for_confirmation_only_if_something_can_be_healed(stage):
    identical = {"region_differences": {"healable": 0, "unread": {}, "causes": []}}
    done, refused, *wrong = stage.runs(
        "heal_data",
        [
            {"without": ("confirm",), **identical},
            {"without": ("confirm",)},
            {"key": "k"},
            {"face": "cp"},
            {"face": "pc", "key": "k"},
        ],
    )
    called = {entry for _, entry, _ in done.called}
    assert (
        done.code == 0
        and called > {"region/differences", "drill/client"}
        and not called & {"region/heal", "region/healed"}
    ), done.output
    assert refused.code == 2 and "is not 'east'" in refused.output, refused.output
    assert "region/heal" not in [entry for _, entry, _ in refused.called], refused.output
    for run, advice in zip(wrong, ["-e mode=cp", "-e key=<key>", "-e mode=cp"], strict=True):
        assert run.code == 2 and not run.called and advice in run.output, run.output


def test_replacing_a_running_host_drains_it_and_stops_before_rebuilding(stage):
    done = stage.run("replace_host", upkeep_replace_plan=plans.replacement("b1", lives=True))
    called = {entry for _, entry, _ in done.called}
    assert done.code == 0 and done.records[0]["verdict"] == "passed", done.output
    assert "upkeep/drain" in called and not called & {"playbooks/hosts", "playbooks/zones", "upkeep/back"}, called
    assert "known_hosts" in done.output, done.output


SMALL = """
- name: 2 Preflight
  hosts: here:away
  gather_facts: false
  tasks:
    - name: Look at a host that may be away
      ansible.builtin.raw: "true"
      ignore_unreachable: true
- name: 2 Preflight
  hosts: here
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Fail in a way that is put right
      block: [{ansible.builtin.raw: "test {{ inventory_hostname }} != one"}]
      rescue: [{ansible.builtin.raw: "true"}]
- name: 4 Prepare
  hosts: here
  gather_facts: false
  serial: 1
  tasks:
    - ansible.builtin.raw:
        "echo {{ inventory_hostname }} prepares >> {{ inventory_dir }}/done; test {{ inventory_hostname }} != two"
- name: 5 Switch
  hosts: here
  gather_facts: false
  tasks:
    - ansible.builtin.raw: "echo {{ inventory_hostname }} switches >> {{ inventory_dir }}/done"
"""


@pytest.mark.parametrize("strategy", ["mitogen_linear", "linear"])
def test_handled_failures_pass_the_gate_and_a_failed_batch_does_not(tmp_path, strategy):
    """Covers both strategies, with a host that is really unreachable over SSH."""
    (tmp_path / "runbooks").mkdir()
    (tmp_path / "runbooks/small.yml").write_text(SMALL)
    here = "".join(f"{name} ansible_connection=local\n" for name in ("one", "two", "three"))
    (tmp_path / "hosts").write_text(f"[here]\n{here}[away]\ngone ansible_host=127.0.0.1 ansible_port=1\n")
    result = playbook(tmp_path / "runbooks/small.yml", "-i", tmp_path / "hosts", ANSIBLE_STRATEGY=strategy)
    assert result.returncode != 0 and "The run ended in phase 4 Prepare, as two failed" in result.stdout, (
        result.stdout + result.stderr
    )
    assert (tmp_path / "done").read_text().splitlines() == ["one prepares", "two prepares"]


def test_a_runbook_is_refused_without_the_callback_plugin(tmp_path):
    """The plugin enforces the gate.

    One runbook is enough, because all start the same way (tests/policy/test_playbooks.py).
    """
    (tmp_path / "another.cfg").touch()
    unwatched = Stage(tmp_path / "stage", ANSIBLE_CONFIG=f"{tmp_path}/another.cfg", ANSIBLE_STRATEGY="linear")
    refused = unwatched.run("dr_failover", without=("to",))
    assert refused.code == 2 and not refused.called and "holdfast_evidence is not enabled" in refused.output, (
        refused.output
    )


@pytest.mark.long
def test_control_without_the_gate_a_phase_starts_after_a_failure(tmp_path):
    """Without the gate, Ansible switches DNS although two hosts failed phase 1."""
    ungated = Stage(tmp_path)
    with (tmp_path / "strategies/here.py").open("a") as strategy:
        strategy.write(
            "from holdfast_ops.runbook.gate import Gate; Gate._shut = property(lambda _: False, lambda *_: None)\n"
        )
    result = ungated.run("dr_failback", dead=("a1", "b1"))
    assert "dns_failover/point" in [entry for _, entry, _ in result.called], result.output
