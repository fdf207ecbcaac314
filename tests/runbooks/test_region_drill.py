"""What a region drill does and undoes, for each fault and each way of stopping.

The real runbook and engine, on the stage.

molecule/tests/proofs/test_aborted_drills.py shows on the lab what a client and a pager see.
"""

import shutil
import signal
from pathlib import Path

import pytest

from tests.support.programs import write_program
from tests.support.runbook_stage import Stage, play_positions, plays, use_real_tasks

ISOLATED_AT = "2026-03-01T10:00:00.123Z"
FAULT_ENDS = {"power": ["drill/power_on"], "partition": ["firewall/rejoin"], "link": ["firewall/rejoin"], "none": []}
CHECKED = ["drill/rolled_back", "monitoring/expire"]
ARMED = {"by": "agents", "region_auto_failover": {"state": "armed", "claimable": True, "reason": ""}}
long = pytest.mark.long


def each_fault(in_the_gate=""):
    return pytest.mark.parametrize(
        "fault", [pytest.param(fault, marks=[] if fault == in_the_gate else long) for fault in FAULT_ENDS]
    )


@pytest.fixture(scope="module")
def stage(tmp_path_factory):
    made = Stage(tmp_path_factory.mktemp("stage"))
    use_real_tasks(made, "drill", "setup", "start")
    for entry in ("drill/probe", "drill/power_on", "drill/rolled_back", "monitoring/silence", "region/still_standby"):
        made._role(*entry.split("/"))
    for entry in ("isolate", "cut_link"):
        made._role("firewall", entry, {"ansible.builtin.set_fact": {"firewall_isolated_at": ISOLATED_AT}})
    return made


@pytest.fixture
def drill(stage, ssh):
    def run(fault, *options, **more):
        (stage.place / "freed").write_text("")
        given = {
            "drill": True,
            "fault": fault,
            "drills_allowed": True,
            "drill_power_off_command": "true",
            "ansible_port": ssh,
        }
        done = stage.run("dr_failover", *options, **given | more)
        done.steps = [entry for _, entry, _ in done.called]
        done.unlocked = '"free"' in (stage.place / "freed").read_text()
        return done

    return run


def real_preflight():
    """The call that plans the failover after the fault."""
    names = [play["name"] for play in plays("dr_failover")]
    return f"{play_positions('dr_failover')[names.index('2 Preflight: plan the failover')]}|region/plan|d1"


def in_order(wanted, steps):
    remaining = iter(steps)
    return all(step in remaining for step in wanted)


def test_an_unattended_drill_checks_before_and_after_its_fault(drill):
    done = drill("partition", without=("confirm",))
    checks = ["region/plan", "region/can_serve", "dns_failover/check_point"]
    fault = ["monitoring/silence", "drill/probe", "firewall/isolate"]
    switch = ["region/fence", "firewall/persist", "dns_failover/point", "drill/finish", "monitoring/expire"]
    assert done.code == 0 and in_order(checks + fault + checks + switch, done.steps) and not done.undone, done.output
    assert done.records[0]["fault"] == {"kind": "partition", "at": ISOLATED_AT}
    assert {host for _, entry, host in done.called if entry == "firewall/isolate"} == {"a1", "b1"}


@each_fault(in_the_gate="power")
@pytest.mark.parametrize(
    "obstacle",
    [
        {"broken": "drill/standby"},
        pytest.param({"broken": "dns_failover/check_point"}, marks=long),
        pytest.param({"confirm": "east"}, marks=long),
    ],
)
def test_a_refused_drill_neither_silences_nor_breaks_anything(drill, fault, obstacle):
    done = drill(fault, **obstacle)
    assert (done.code, done.records[0]["fault"], done.undone, done.unlocked) == (2, None, [], True), done.output
    assert "monitoring/silence" not in done.steps
    assert (done.output.partition("Verdict: ")[2].partition(":")[0], done.records[0]["verdict"]) == (
        "refused",
        "failed",
    )
    assert "probe.jsonl" not in done.output


def test_the_plays_of_a_drill_do_not_run_without_their_runbook(stage):
    done = stage.run("_drill_start", drill=True)
    assert done.code == 2 and "PLAY [" not in done.output, done.output


@pytest.mark.parametrize(
    ("more", "before", "after"),
    [({}, "app/stop", "dns_failover/point"), (ARMED, "region/taken_over", "drill/client")],
    ids=["operator", "agents"],
)
def test_a_drill_stops_if_its_isolation_cannot_be_made_persistent(drill, more, before, after):
    done = drill("link", broken="firewall/persist", **more)
    assert done.code == 2 and in_order([before, "firewall/persist"], done.steps), done.output
    assert after not in done.steps
    assert ("firewall/rejoin" in done.undone) == (not more), "only a drill that has not switched is rolled back"


@long
def test_a_partition_is_refused_if_it_would_cut_a_tunnel(drill):
    done = drill("partition", broken="drill/tunnel")
    assert (done.code, done.records[0]["fault"], done.undone, done.unlocked) == (2, None, [], True), done.output


@long
def test_a_standby_that_loses_a_host_during_the_checks_is_not_drilled(drill):
    done = drill("partition", to="east", confirm="east", lost_at=["region/can_serve", "b1"])
    assert (done.code, done.records[0]["fault"], done.undone) == (2, None, []) and "drill/standby" in done.steps, (
        done.output
    )


@each_fault()
def test_a_failure_before_fencing_ends_the_fault(drill, fault):
    done = drill(fault, broken=real_preflight())
    assert (done.code, done.undone, done.unlocked) == (2, FAULT_ENDS[fault] + CHECKED, True), done.output


@each_fault()
def test_a_failure_after_fencing_ends_the_fault_before_unfencing_despite_accept_unfenced(drill, fault):
    done = drill(fault, broken="app/stop", accept_unfenced="east")
    assert (done.code, done.undone, done.unlocked) == (2, [*FAULT_ENDS[fault], "region/reopen", *CHECKED], True), (
        done.output
    )


@each_fault(in_the_gate="link")
@pytest.mark.parametrize(
    ("sent", "code"),
    [pytest.param(signal.SIGINT, 99, marks=long), pytest.param(signal.SIGTERM, -15, marks=long), (signal.SIGHUP, -1)],
)
def test_an_interrupted_drill_rolls_back_despite_another_ctrl_c(drill, fault, sent, code):
    done = drill(fault, signals={"edge/fence": sent, "region/reopen": signal.SIGINT})
    assert (done.code, done.undone, done.unlocked) == (code, [*FAULT_ENDS[fault], "region/reopen", *CHECKED], True), (
        done.output
    )
    assert done.records[0]["verdict"] == "interrupted"


@each_fault()
def test_ctrl_c_in_the_first_task_of_the_switch_ends_only_the_silence(drill, fault):
    done = drill(fault, signals={"dns_failover/point": signal.SIGINT})
    assert (done.code, done.undone, done.unlocked) == (99, ["monitoring/expire"], False), done.output


@long
def test_a_failed_rollback_ends_the_silence_and_is_tried_again(drill):
    done = drill("link", signals={"edge/fence": signal.SIGINT}, broken="firewall/rejoin")
    assert (
        done.undone == ["firewall/rejoin", "monitoring/expire", "firewall/rejoin"]
        and "put_back.yml" in done.records[0]["stopped"]
    )


@long
def test_an_interrupted_real_failover_keeps_its_fence(drill):
    done = drill("none", drill=False, signals={"edge/fence": signal.SIGINT})
    assert (done.code, done.undone, done.unlocked) == (99, [], False) and "drill/standby" not in done.steps, done.output


@long
def test_hosts_are_powered_on_only_after_an_interrupted_power_off_has_ended(tmp_path, ssh):
    stage = Stage(tmp_path / "stage", ANSIBLE_STRATEGY="linear")
    use_real_tasks(stage, "drill", "setup", "start", "power_on")
    for entry in ("drill/probe", "drill/rolled_back", "monitoring/silence"):
        stage._role(*entry.split("/"))
    shutil.copy(Path(__file__).with_name("interrupted_power_off.sh"), tmp_path / "off")
    write_program(tmp_path / "on", f"#!/bin/sh\necho on >> {tmp_path}/log\n")
    commands = {"drill_power_off_command": f"{tmp_path}/off", "drill_power_on_command": f"{tmp_path}/on"}
    done = stage.run("dr_failover", drill=True, fault="power", drills_allowed=True, ansible_port=ssh, **commands)
    assert (done.code, done.undone, (tmp_path / "log").read_text().split()) == (99, CHECKED, ["off", "on", "on"]), (
        done.output
    )


def test_an_automatic_drill_only_watches(drill):
    done = drill("power", **ARMED | {"by": "itself"})
    assert done.code == 0, done.output
    after_fault = [
        step
        for step in done.steps[done.steps.index("drill/credentials") :]
        if not step.startswith(("lock/", "monitoring/"))
    ]
    assert after_fault == [
        "drill/credentials",
        "region/can_serve",
        "region/claimed",
        "region/taken_over",
        "drill/client",
        "drill/finish",
    ]
    [record] = done.records
    assert (record["runbook"], record["drill"], [phase["number"] for phase in record["phases"]]) == (
        "dr_failover",
        True,
        [1, 2, 5, 6, 8],
    )


@long
def test_an_automatic_drill_is_rolled_back_until_the_claim_and_never_fails_over_manually(drill):
    paused = drill("power", **ARMED | {"region_auto_failover": {"state": "paused", "claimable": True, "reason": ""}})
    assert (paused.code, paused.records[0]["fault"]) == (2, None), paused.output
    dry = drill("power", "--check", **ARMED)
    assert dry.code == 0 and not {"drill/probe", "region/claimed", "region/fence"} & set(dry.steps), dry.output
    unclaimed = drill("power", **ARMED, broken="region/claimed")
    assert (unclaimed.steps[-1], unclaimed.undone) == (
        "region/claimed",
        ["drill/power_on", *CHECKED, "region/still_standby"],
    )
    claimed = drill("power", **ARMED, broken="region/taken_over")
    assert (claimed.steps[-1], claimed.undone) == ("region/taken_over", ["monitoring/expire"]), claimed.output
    assert (claimed.code, claimed.records[0]["failed_phase"]) == (2, "phase 5 Switch")
