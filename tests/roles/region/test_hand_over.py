"""A handover either completes, is rolled back, or reports that the region is still fenced.

Real tasks, with a fake `docker`.
"""

import json
import shutil
from fnmatch import fnmatchcase

import pytest

from tests.support import ROOT
from tests.support.containers import LIST_RUNNING
from tests.support.plays import run
from tests.support.role_modules import copy_common
from tests.support.stubs import Reply, Stub

PATTERNS = {
    "fence": "exec app_cp_1 holdfast region fence *",
    "unfence": "exec app_cp_1 holdfast region unfence *",
    "fence by run": "compose run * region fence *",
}
FENCED = Reply('{"epoch": 7}')
LATE = Reply(
    '{"epoch": 7}', stderr="holdfast region: fenced, but not shown within 10 s by the other region's db_g2", code=3
)
OPEN = Reply("{}")
NO_SERVICE = Reply(stderr="Error response from daemon: container app_cp_1 is not running", code=1)
REFUSED = Reply(
    "{}",
    stderr="holdfast region: only no node of the other region shows that it was not promoted; nothing was changed",
    code=6,
)


REPLICA = {"reachable": True, "role": "replica", "link": "up"}


def hand_over(place, monkeypatch, peers=(REPLICA, REPLICA), entry="hand_over", fence_seconds=20, **answers):
    """Run the entry point on three hosts. Returns (exit code, commands run, output)."""
    shutil.copytree(ROOT / "roles/region", place / "roles/region")
    for after_the_fence in ("start", "export"):
        (place / f"roles/region/tasks/{after_the_fence}.yml").write_text("[]")
    copy_common(place / "roles")
    module = place / "roles/_common/library/holdfast_command.py"
    module.write_text(module.read_text().replace("/opt/holdfast", str(place)))
    variables = place / "roles/region/vars/main.yml"
    variables.write_text(variables.read_text().replace("fence_seconds: 20", f"fence_seconds: {fence_seconds}"))
    status = {"region": "east", "nodes": {}, "peers": {f"db_g{n}": peer for n, peer in enumerate(peers, 1)}}
    docker = Stub(place / "docker", {LIST_RUNNING: "app_cp_1", "exec * region status*": json.dumps(status)})
    docker.add({PATTERNS[name.replace("_", " ")]: answer for name, answer in answers.items()})
    monkeypatch.setenv("PATH", str(place), prepend=":")
    task = {"ansible.builtin.import_role": {"name": "region", "tasks_from": entry}, "name": "Hand over"}
    given = {
        "region": "east",
        "region_other": "west",
        "region_epoch": 7,
        "region_reason": "a planned move",
        "region_nodes": [],
    }
    given |= {"region_export_file": str(place / "export")}
    after = {"name": "Go on", "ansible.builtin.debug": {"msg": "WENT ON"}}
    play = {"hosts": "zones", "any_errors_fatal": True, "vars": given, "tasks": [task, after]}
    code, output = run(place, play, {"one": {}, "two": {}, "three": {}})
    commands = [name for line in docker.called() for name, pattern in PATTERNS.items() if fnmatchcase(line, pattern)]
    assert ("WENT ON" in output) == (code == 0), output
    return code, commands, output


def test_the_handover_succeeds_once_the_fence_has_replicated(tmp_path, monkeypatch):
    code, commands, output = hand_over(tmp_path, monkeypatch, fence=FENCED)
    assert code == 0 and commands == ["fence"], output


@pytest.mark.parametrize(
    "peer",
    [{"reachable": False, "reason": "timeout"}, REPLICA | {"link": "down"}],
    ids=["behind-a-firewall", "link-down"],
)
def test_nothing_is_fenced_while_a_replica_is_unreachable_or_disconnected(tmp_path, monkeypatch, peer):
    """Connectivity may be asymmetric: the other region could still reach this one."""
    code, commands, output = hand_over(tmp_path, monkeypatch, peers=(REPLICA, peer))
    assert code != 0 and commands == [], output
    assert "east does not see db_g2 in west" in output and "Nothing was switched." in output


def test_the_fence_is_lifted_if_it_does_not_replicate_in_time(tmp_path, monkeypatch):
    code, commands, output = hand_over(tmp_path, monkeypatch, fence=LATE, unfence=OPEN)
    assert code != 0 and commands == ["fence", "fence", "unfence"], output
    assert (
        "not shown within 10 s by the other region's db_g2 Nothing was switched, and east is serving again." in output
    )


def test_a_node_that_does_not_vote_after_the_rollback_is_reported(tmp_path, monkeypatch):
    missed = Reply("{}", stderr="holdfast region: db_g3: the fence never got there", code=3)
    code, _commands, output = hand_over(tmp_path, monkeypatch, fence=LATE, unfence=missed)
    assert code != 0 and "serving again. holdfast region: db_g3: the fence never got there" in output


def test_a_failed_unfence_reports_that_the_region_refuses_clients(tmp_path, monkeypatch):
    code, commands, output = hand_over(tmp_path, monkeypatch, fence=LATE, unfence=REFUSED)
    assert code != 0 and commands == ["fence", "fence", "unfence"], output
    assert "east STILL REFUSES ALL CLIENTS" in output and "only no node of the other region shows" in output
    assert "holdfast region unfence --epoch 7 --confirm east" in output and "east is serving" not in output


@pytest.mark.parametrize(
    "answer",
    [Reply(stderr="holdfast: unrecognized arguments: --copies 10", code=2), REFUSED],
    ids=["old service", "refused"],
)
def test_a_rejected_fence_needs_no_rollback(tmp_path, monkeypatch, answer):
    code, commands, output = hand_over(tmp_path, monkeypatch, fence=answer)
    assert code != 0 and commands == ["fence"], output
    assert f"{answer.stderr} Nothing was switched, and east is serving." in output


def test_the_fence_is_retried_in_a_temporary_container_if_the_instance_stopped(tmp_path, monkeypatch):
    code, commands, output = hand_over(tmp_path, monkeypatch, fence=NO_SERVICE, fence_by_run=FENCED)
    assert code == 0 and commands == ["fence", "fence by run"], output


@pytest.mark.parametrize(("entry", "waits"), [("fence", False), ("come_back", True)])
def test_a_slow_fence_is_awaited_in_a_failback_but_not_in_a_failover(tmp_path, monkeypatch, entry, waits):
    """A failover cannot wait for a slow fence. A failback can, because the other region is serving in the meantime."""
    code, _commands, output = hand_over(tmp_path, monkeypatch, entry=entry, fence_seconds=0.001, fence=FENCED)
    assert (code == 0) == waits, output
