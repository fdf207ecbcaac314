"""No phase of a runbook begins after one that was not passed, whoever failed: the shipped runbooks on a stage (runbook_stage.py)."""

import shutil

import pytest
from loaded_ansible import playbook
from runbook_stage import ROLE_FACTS, RUNBOOK_ARGUMENTS, ROOT, Stage, phase_of, plays

RUNBOOKS = sorted(path.stem for path in (ROOT / "runbooks").glob("*.yml"))
#: One stands for all in `bin/test`, and `bin/test proofs` has every one.
EACH = [pytest.param(name, marks=[] if name == "dr_failover" else pytest.mark.long) for name in RUNBOOKS]
#: Arguments without which a runbook does not begin, and what else is wrong in them.
NEEDED = {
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
    """The plays that it reached, without those that may fail."""
    return [play for play in run.reached if not plays(run.runbook)[play].get("ignore_unreachable")]


def test_every_runbook_is_on_the_stage():
    """A new one is tried here as soon as it is there; it only has to be known what it is given."""
    assert sorted(RUNBOOK_ARGUMENTS) == RUNBOOKS, "say in GIVEN of runbook_stage.py what the new runbook is given"


@pytest.mark.parametrize("runbook", EACH)
def test_no_phase_begins_after_one_that_failed(stage, runbook):
    whole = stage.clean_run(runbook)
    assert whole.code == 0 and whole.records[0]["verdict"] == "passed" and len(whole.reached) > 1, whole.output
    steps = [(play, *whole.first_call(play)) for play in required(whole)]
    for (play, _, host), ended in zip(steps, stage.runs(runbook, [{"broken": call} for _, call, _ in steps]), strict=True):
        assert ended.code == 2 and ended.reached == [other for other in whole.reached if other <= play], ended.output
        phase = f"phase {phase_of(plays(runbook)[play])}"
        assert f"The run ended in {phase}, as {host} failed at" in ended.output and "INCOMPLETE" not in ended.output, ended.output
        assert ended.records or phase == "phase 1 Open", "there is a record as soon as one host is locked"
        for record in ended.records:
            assert (record["verdict"], record["failed_phase"], record["failed_hosts"]) == ("failed", phase, [host]), record
            assert host in record["stopped"] and record["run"] in (stage.place / "freed").read_text(), "the lock is freed"


@pytest.mark.parametrize("runbook", EACH)
def test_no_phase_begins_after_one_that_did_not_reach_its_hosts(stage, runbook):
    """Open leaves out hosts that are down, unless its play needs them all. Nobody else does."""
    whole = stage.clean_run(runbook)
    groups = [("b1",), ("d1",), ("o1",)]
    for [dead], ended in zip(groups, stage.runs(runbook, [{"dead": group} for group in groups]), strict=True):
        needed = [play for play in required(whole) if dead in whole.hosts(play)]
        if not needed:
            assert (ended.code, required(ended)) == (0, required(whole)), ended.output
            continue
        first = plays(runbook)[needed[0]]
        if phase_of(first) == "1 Open" and "any_errors_fatal" not in first and whole.hosts(needed[0]) != [dead]:
            assert ended.code == 4 and dead not in [host for _, _, host in ended.called], ended.output
            continue
        assert ended.code != 0 and max(ended.reached, default=0) <= needed[0], ended.output
        assert f"The run ended in phase {phase_of(first)}, as {dead} did not answer" in ended.output, ended.output


@pytest.mark.parametrize("runbook", sorted(NEEDED))
def test_a_wrong_command_is_refused_in_words_before_anything_is_touched(stage, runbook):
    needed = NEEDED[runbook]
    for refused in stage.runs(runbook, [{"without": tuple(needed)}, dict.fromkeys(needed, ""), needed]):
        assert refused.code == 2 and not refused.called and not refused.records, refused.output
        for argument in needed:
            assert f"-e {argument}=" in refused.output, refused.output
        assert "Nothing was changed." in refused.output and "is undefined" not in refused.output, refused.output


@pytest.mark.parametrize("runbook", EACH)
def test_a_runbook_without_a_reason_is_refused(stage, runbook):
    refused = stage.run(runbook, without=("reason",))
    assert refused.code == 2 and not refused.called and "8 characters" in refused.output, refused.output


@pytest.mark.long
def test_a_rollout_stores_the_inventory_and_is_not_rolled_back_if_it_cannot(stage):
    whole = stage.clean_run("deploy")
    [play] = [play for play, entry, host in whole.called if (entry, host) == ("backup/inventory", "o1")]
    ended = stage.run("deploy", broken=whole.first_call(play)[0])
    assert (ended.code, ended.records[0]["verdict"]) == (0, "passed") and "holdfast-deploy backup" in ended.output, ended.output


def test_going_back_begins_with_one_zone_of_each_region(stage):
    whole = stage.clean_run("roll_back")
    steps = [f"{entry} {host}" for _, entry, host in whole.called if entry in ("app/main", "app/ready")]
    assert steps == ["app/main a1", "app/main d1", "app/ready a1", "app/ready d1", "app/main b1", "app/ready b1"], whole.output


def test_healing_asks_only_if_something_can_be_healed(stage):
    alike = {"__region_differences": {"healable": 0, "unread": {}, "causes": []}}
    done, refused, *wrong = stage.runs(
        "heal_data",
        [{"without": ("confirm",), **alike}, {"without": ("confirm",)}, {"key": "k"}, {"face": "cp"}, {"face": "pc", "key": "k"}],
    )
    called = {entry for _, entry, _ in done.called}
    assert done.code == 0 and called > {"region/differences", "drill/client"} and not called & {"region/heal", "region/healed"}, done.output
    assert refused.code == 2 and "is not 'east'" in refused.output, refused.output
    assert "region/heal" not in [entry for _, entry, _ in refused.called], refused.output
    for run in wrong:
        assert run.code == 2 and not run.called and "-e mode=cp -e key=<key>" in run.output, run.output


def test_a_host_that_lives_is_taken_out_and_the_run_ends_well_before_anything_is_made_anew(stage):
    done = stage.run("replace_host", __upkeep_plan=ROLE_FACTS["__upkeep_plan"] | {"lives": True})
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
    - ansible.builtin.raw: "echo {{ inventory_hostname }} prepares >> {{ inventory_dir }}/done; test {{ inventory_hostname }} != two"
- name: 5 Switch
  hosts: here
  gather_facts: false
  tasks:
    - ansible.builtin.raw: "echo {{ inventory_hostname }} switches >> {{ inventory_dir }}/done"
"""


@pytest.mark.parametrize("strategy", ["mitogen_linear", "linear"])
def test_what_is_meant_is_passed_and_a_batch_that_failed_is_not(tmp_path, strategy):
    """With each of the strategies, and a host that SSH really does not reach."""
    (tmp_path / "runbooks").mkdir()
    (tmp_path / "runbooks/small.yml").write_text(SMALL)
    here = "".join(f"{name} ansible_connection=local\n" for name in ("one", "two", "three"))
    (tmp_path / "hosts").write_text(f"[here]\n{here}[away]\ngone ansible_host=127.0.0.1 ansible_port=1\n")
    ended = playbook(tmp_path / "runbooks/small.yml", "-i", tmp_path / "hosts", ANSIBLE_STRATEGY=strategy)
    assert ended.returncode != 0 and "The run ended in phase 4 Prepare, as two failed" in ended.stdout, ended.stdout + ended.stderr
    assert (tmp_path / "done").read_text().splitlines() == ["one prepares", "two prepares"]


def test_no_runbook_runs_unwatched(tmp_path):
    """Whatever the environment says: without the plugin nobody shuts the gate. All begin alike (tests/policy/test_playbooks.py)."""
    (tmp_path / "another.cfg").touch()
    unwatched = Stage(tmp_path / "stage", ANSIBLE_CONFIG=f"{tmp_path}/another.cfg", ANSIBLE_STRATEGY="linear")
    refused = unwatched.run("dr_failover", without=("to",))
    assert refused.code == 2 and not refused.called and "holdfast_evidence is not enabled" in refused.output, refused.output


@pytest.mark.long
def test_control_with_the_gate_open_a_later_phase_is_reached(tmp_path):
    """Ansible alone moves the public names after a phase 1 that two hosts did not pass."""
    shutil.copytree(ROOT / "plugins", tmp_path / "open/plugins")
    (tmp_path / "open/cli").symlink_to(ROOT / "cli")
    gate = tmp_path / "open/plugins/ansible_patches/runbook_gate.py"
    gate.write_text(gate.read_text().replace("if self._shut:", "if False:"))
    assert "if False:" in gate.read_text()
    ungated = Stage(tmp_path / "stage", ANSIBLE_CALLBACK_PLUGINS=str(tmp_path / "open/plugins/callback"))
    shutil.copytree(ROOT / "runbooks", tmp_path / "open/runbooks", symlinks=True)  # the callbacks next to a playbook come first
    (tmp_path / "open/playbooks").symlink_to(ROOT / "playbooks")
    ungated._file = lambda runbook: tmp_path / f"open/runbooks/{runbook}.yml"
    ended = ungated.run("dr_failback", dead=("a1", "b1"))
    assert "dns_failover/point" in [entry for _, entry, _ in ended.called], ended.output
