"""Role restore on real nodes: a restored node votes only after repair, the old data is kept, and a refusal changes
nothing.
"""

import fcntl
import json
import os
import re
import shlex
import shutil
import subprocess
import time

import pytest

from tests.restores.restores import repository, running, west_fenced
from tests.support.loaded_ansible import playbook
from tests.support.repositories.servers import KINDS
from tests.support.role_modules import load_file
from tests.support.service.backups import moment, next_second
from tests.support.stubs import Stub
from tests.support.waiting import wait_for

pytestmark = pytest.mark.root  # the role gives files to the node's user


def load_module():
    return load_file("roles/restore/library/restore_find.py")


@pytest.fixture
def restores(tmp_path):
    with running(tmp_path) as made:
        yield made


def test_a_restored_node_votes_only_after_repair(restores):
    app = restores.cluster.run("serve")
    assert app.write("kept", "1").status == 200
    assert restores.backups.collect().code == 0
    assert app.write("later", "2").status == 200
    restores.lose_data()
    assert app.write("meanwhile", "3").status == 200
    code, output = restores.play("find", "others", "make", "swap", restore_run="first")
    assert code == 0, output
    assert restores.state() == "recovering" and restores.kept() == []
    client = restores.node.client()
    assert client.exists("cp:kept") and not client.exists("cp:later")
    assert (restores.own.stat().st_uid, restores.own.stat().st_mode & 0o777) == (10002, 0o700)
    code, output = restores.play("find", "repair", "verify")
    assert code == 0, output
    assert "REPAIR_FINISHED" in output and restores.state() == "member"
    assert client.exists("cp:later") and client.exists("cp:meanwhile")
    app.stop()


@pytest.mark.long
def test_an_emptied_node_is_refilled_from_its_peers_and_undo_restores_its_data(restores):
    """Empties the node with restore_to=nothing, then undoes that.

    After the undo, the node needs another repair before it votes.
    """
    app = restores.cluster.run("serve")
    assert app.write("before", "1").status == 200
    code, output = restores.play("find", "others", "make", "swap", restore_to="nothing", restore_run="first")
    assert code == 0, output
    client = restores.node.client()
    assert restores.kept() == ["db_g1.before-first"] and restores.state() != "member" and not client.exists("cp:before")
    assert app.write("meanwhile", "2").status == 200
    code, output = restores.play("find", "repair", "verify", restore_to="nothing")
    assert code == 0, output
    assert restores.state() == "member" and client.exists("cp:before") and client.exists("cp:meanwhile")
    code, output = restores.play("undo_find", "others", "undo", restore_undo="first", restore_run="second")
    assert code == 0, output
    assert restores.kept() == ["db_g1.before-second"] and restores.state() == "recovering"
    assert client.exists("cp:before") and not client.exists("cp:meanwhile")
    code, output = restores.play("undo_find", "undo", "repair", "verify", restore_undo="first", restore_run="third")
    assert code == 0, output  # a rerun, as after an interruption: the data is already in place
    assert restores.kept() == ["db_g1.before-second"] and restores.state() == "member" and client.exists("cp:meanwhile")
    started = client.info("server")["run_id"]
    code, output = restores.play("undo_find", "undo", restore_undo="first", restore_run="fourth")
    assert code == 0, output  # the node is a voting member by now, so it is neither stopped nor checked
    assert restores.state() == "member" and client.info("server")["run_id"] == started
    code, output = restores.play("undo_find", restore_undo="first", restore_undo_again=False)
    assert code != 0 and "db_g1.before-first is missing" in output and "without" in output, output
    app.stop()


def test_an_interrupted_swap_is_resumed(restores):
    restores.backups.collect()
    restores.stop()
    restores.own.rename(restores.data / "db_g1.before-first")  # simulate an interruption between the swap's two renames
    restores.own.mkdir()  # Docker recreates the data directory when the container starts
    code, output = restores.play("find", "make", "swap", restore_run="first")
    assert code == 0, output
    assert restores.kept() == ["db_g1.before-first"] and restores.state() == "recovering"
    (restores.data / "db_g1.before-third").mkdir()
    code, output = restores.play("find", "make", "swap", restore_run="third")
    assert code != 0 and "already exists" in output


def test_a_corrupt_backup_leaves_no_staged_files_and_the_node_keeps_voting(restores):
    restores.node.client().set("cp:x", "1")
    restores.backups.collect()
    [piece] = [path for path in (restores.store / "db_g1/files").rglob("*.incr.aof.*") if path.stat().st_size > 0]
    piece.write_bytes(b"x" * piece.stat().st_size)
    code, output = restores.play("find", "make", "swap")
    assert code != 0 and "checksum mismatch" in output and "swapped no data" in output, output
    assert [path.name for path in (restores.data / ".restore").iterdir()] == []
    assert restores.state() == "member" and restores.kept() == []


def test_check_mode_changes_nothing(restores):
    restores.backups.collect()
    before = restores.tree()
    code, output = restores.play("find", "others", "make", "swap", "repair", check=True)
    assert code == 0, output
    assert restores.tree() == before and restores.state() == "member"


def test_a_restore_to_a_time_after_the_newest_backup_takes_a_fresh_backup_first(restores):
    client, store = restores.node.client(), restores.store / "db_g1/sets"
    restores.backups.collect()
    client.set("cp:k", "wanted")
    to = moment(next_second())
    next_second()
    client.set("cp:k", "overwritten")
    sets = set(store.iterdir())
    code, output = restores.play("find", check=True, restore_to=to)
    assert code == 0 and "fresh backup" in output and set(store.iterdir()) == sets, output
    code, output = restores.play("find", "make", "swap", restore_to=to)
    assert code == 0 and restores.node.client().get("cp:k") == b"wanted", output
    assert len(set(store.iterdir()) - sets) == 1


@pytest.fixture
def systemctl(restores):
    """A fake systemctl for holdfast-backup@db_g1: takes a backup and uploads it to the yielded repository."""
    with repository("here", restores.cluster.root / "restic") as repo:
        store = restores.backups.store

        def back_up(_):
            restores.docker("exec", "backup_db_g1", "holdfast", "backup", *restores.backups.collecting)
            repo.upload(store)
            return ""

        Stub(restores.place / "systemctl", {"start holdfast-backup@db_g1": back_up})
        restores.backups.collect()
        repo.upload(store)
        yield repo


@pytest.mark.long
def test_the_suggested_command_takes_the_fresh_backup_of_a_stopped_node(restores, systemctl):
    next_second()
    to = moment(next_second())
    restores.stop()
    for check in (True, False):
        code, output = restores.play("find", check=check, restore_to=to)
        assert code != 0, output
    for command in re.search("`(docker start .*?)`", output)[1].split(" && "):
        subprocess.run(
            shlex.split(command), check=True, env=os.environ | {"PATH": f"{restores.place}:{os.environ['PATH']}"}
        )
        restores.node.wait()
    code, output = restores.play("find", restore_to=to)
    assert code == 0 and "fresh backup was taken" not in output, output


@pytest.mark.long
def test_a_restore_from_the_repository_uploads_a_fresh_backup_first(restores, systemctl):
    restores.node.client().set("cp:k", "wanted")
    next_second()
    given = {"restore_to": moment(next_second()), "restore_from": "repository", "__restore_restic": systemctl.restic()}
    code, output = restores.play("find", "make", "swap", **given)
    assert code == 0 and restores.node.client().get("cp:k") == b"wanted", output


def test_a_drill_refreshes_only_outdated_backups(tmp_path):
    """A refresh takes a new backup on the node's host.

    That host may be gone, so it must not be needed if the backup is recent.
    """
    systemctl = Stub(tmp_path / "systemctl", {"start holdfast-backup@*": ""})
    backups = [
        {"host": "localhost", "node": "db_g1", "at": "2026-05-01T12:12:00.123456789+02:00"},
        {"host": "localhost", "node": "db_g2", "at": "2026-05-01T10:18:00.123456789Z"},
    ]
    task = {"ansible.builtin.import_role": {"name": "restore", "tasks_from": "refresh"}}
    given = {"restore_to": "2026-05-01T10:14:59Z", "restore_backups": backups}
    (tmp_path / "play.yml").write_text(
        json.dumps([{"hosts": "localhost", "gather_facts": False, "vars": given, "tasks": [task]}])
    )
    for options in (["--check"], []):
        done = playbook(tmp_path / "play.yml", "-i", "unused,", *options, PATH=f"{tmp_path}:{os.environ['PATH']}")
        assert done.returncode == 0 and "systemctl start holdfast-backup@db_g1" in done.stdout, (
            done.stdout + done.stderr
        )
    assert systemctl.called() == ["start holdfast-backup@db_g1"]


def test_impossible_restores_are_refused_before_any_change(restores):
    """Control: the final run, which has no fault, succeeds."""
    before = restores.tree()
    refused = restores.play("find")[1]
    assert (
        "there is no backup of db_g1 here, and no access to the repository. Nothing was changed. Fix: "
        "run playbooks/backup.yml"
    ) in refused
    assert restores.tree() == before
    restores.backups.collect()
    before = restores.tree()
    for expected, variables in {
        "is before the first": {"restore_to": "2020-01-01T00:00:00Z"},
        "2090-01-01T00:00:00Z is in the future": {"restore_to": "2090-01-01T00:00:00Z"},
        "to is 'yesterday'. Nothing was changed.": {"restore_to": "yesterday"},
        "node is db_g9; here has db_g1. Nothing was changed": {"restore_nodes": ["db_g9"]},
        "db_g9 has no container on this host": {
            "restore_nodes": ["db_g9"],
            "restore_host_nodes": [{**restores.address("db_g2"), "name": "db_g9"}],
        },
        "restore_image has no digest": {"restore_image": ""},
        "undo is ''. Nothing was changed": {"verbs": ["undo_find"]},
        "db_g1.before-never is missing": {"verbs": ["undo_find"], "restore_undo": "never"},
    }.items():
        code, output = restores.play(*variables.pop("verbs", ["find"]), **variables)
        assert code != 0 and expected in output, output
    (restores.data / ".restore").mkdir()

    def larger_than_any_disk(call):
        plan = subprocess.check_output(restores.docker.holdfast(call).argv, text=True)
        return plan.replace('"bytes": ', '"bytes": 1' + "0" * 18)

    with restores.docker.override({"* backup plan *": larger_than_any_disk}):
        code, output = restores.play("find")
    assert code != 0 and "holdfast-deploy leftovers" in output, output
    with (restores.data / ".restore/.db_g1.restore.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        code, output = restores.play("find")
        assert code != 0 and "another restore of db_g1 is running. Nothing was changed. Fix: wait" in output, output
    assert restores.state() == "member"
    assert restores.play("find")[0] == 0


def test_the_other_regions_fence_epoch_does_not_block_a_restore(restores):
    """The other region is fenced at a higher epoch than the active one, but nothing was written at that epoch."""
    restores.backups.collect()
    with west_fenced(restores.cluster.root / "west", restores.docker, epoch=9):
        assert json.loads(restores.docker("exec", "app_cp_2", "holdfast", "region", "status"))["epoch"] == 9
        code, output = restores.play("find", "others")
        assert code == 0, output


def test_a_backup_of_an_older_region_epoch_is_refused(restores):
    """Repair would not merge data from an older epoch. The control is test_a_restored_node_votes_only_after_repair."""
    restores.backups.collect()
    for node in restores.cluster.nodes.values():
        node.client().hset("holdfast:guard", "region_epoch", 3)
    code, output = restores.play("find", "others")
    assert code != 0 and "region epoch 1, but epoch 3" in output and "-e to=nothing" in output, output
    assert restores.play("find", "others", restore_to="nothing")[0] == 0


@pytest.fixture(params=["here", *KINDS])
def repo(request, tmp_path, monkeypatch):
    monkeypatch.setenv("CACHE_DIRECTORY", str(tmp_path / "cache"))
    with repository(request.param, tmp_path / "restic") as made:
        yield made


@pytest.mark.long
def test_a_host_without_local_backups_restores_from_the_repository(restores, repo):
    """Covers every backend, the newest and an earlier point in time, and a wrong password."""
    client = restores.node.client()
    restores.backups.collect()
    first = next_second()
    client.set("cp:younger", "1")
    next_second()
    restores.backups.collect()
    repo.upload(restores.store / "db_g1")
    repo.upload(restores.store / "db_g1")
    shutil.rmtree(restores.store)
    restores.lose_data()
    restores.docker.add({"inspect *.State.Status* db_g2": "exited"})
    left = restores.tree()
    for expected, variables in {
        "the repository's password on this host is wrong. Nothing was changed. Fix: set backup_repository_password": {
            "password": "wrong"
        },
        "is after the newest backup": {"restore_to": "2090-01-01T00:00:00Z"},
        "is before the first": {"restore_to": "2020-01-01T00:00:00Z"},
        "there is no backup of db_g2 in this host's repository": {"tag": "db_g2"},
    }.items():
        tag = variables.pop("tag", "db_g1")
        code, output = restores.play(
            "find",
            restore_nodes=[tag],
            restore_host_nodes=[restores.address(tag)],
            **{"__restore_restic": repo.restic(variables.pop("password", "right")), **variables},
        )
        assert code != 0 and expected in output, output
    assert restores.tree() == left
    for to, there in ((moment(first), 0), ("newest", 1)):
        code, output = restores.play(
            "find", "make", "swap", restore_to=to, restore_run=f"run-{there}", __restore_restic=repo.restic()
        )
        assert code == 0, output
        assert restores.node.client().exists("cp:younger") == there and restores.state() == "recovering"
        assert [path.name for path in (restores.data / ".restore").iterdir()] == []


@pytest.mark.long
@pytest.mark.parametrize("damaged", ["the older base's pack", "the newer base"])
def test_an_older_base_is_downloaded_only_if_the_newer_one_is_damaged(restores, tmp_path, damaged):
    client, store = restores.node.client(), restores.store / "db_g1"
    with restores.backups.watched():
        restores.backups.collect()
        [older] = store.glob("files/*/*.base.*")
        client.set("cp:younger", "1")
        next_second()
        client.bgrewriteaof()
        wait_for("the AOF rewrite ends", lambda: not list(restores.own.rglob(older.name)))
        restores.backups.collect()
    [newer] = set(store.glob("files/*/*.base.*")) - {older}
    with repository("here", tmp_path / "restic") as repo:
        if damaged == "the newer base":
            newer.write_bytes(newer.read_bytes()[::-1])
        subprocess.run([*repo.restic()[:-1], "backup", older], check=True)
        packs = list(tmp_path.glob("restic/**/data/*/*"))
        repo.upload(store)
        assert packs
        for pack in packs if damaged == "the older base's pack" else []:
            pack.unlink()
        code, output = restores.play("find", "make", "swap", restore_from="repository", __restore_restic=repo.restic())
    assert code == 0 and restores.node.client().exists("cp:younger"), output


def test_restoring_a_replica_is_refused(restores, tmp_path):
    (tmp_path / "records/db_g1").mkdir(parents=True)
    wanted = {"node": "db_g1", "place": str(tmp_path), "records": str(tmp_path / "records")}
    module = load_module()
    module.run = lambda _command: subprocess.CompletedProcess([], 0)
    module.check_node(wanted)
    (tmp_path / "records/db_g1/role").write_text("replica\n")
    with pytest.raises(module.Refused, match=r"runbooks/dr_follow\.yml"):
        module.check_node(wanted)


def test_a_restore_that_would_lose_the_quorum_is_refused(restores):
    restores.backups.collect()
    restores.cluster.nodes["db_g2"].kill()
    before = restores.tree()
    code, output = restores.play("find", "others")
    assert code != 0 and "Without db_g1 the region has no quorum" in output and "docker start db_g2" in output, output
    assert restores.tree() == before and restores.state() == "member"
    restores.cluster.nodes["db_g2"].start()
    assert restores.play("find", "others")[0] == 0


def test_a_failed_repair_is_reported_and_can_be_rerun(restores):
    restores.backups.collect()
    assert restores.play("find", "make", "swap")[0] == 0
    restores.cluster.nodes["db_g2"].kill()
    code, output = restores.play("find", "repair")
    assert code != 0 and "db_g1 is running but does not vote: no quorum" in output, output
    restores.cluster.nodes["db_g2"].start()
    code, output = restores.play("find", "repair", "verify")
    assert code == 0 and restores.state() == "member", output


@pytest.mark.long
def test_verify_fails_for_a_missing_key_or_a_non_voting_node(restores):
    """The control is test_a_restored_node_votes_only_after_repair."""
    app = restores.cluster.run("serve")
    assert app.write("a", "1").status == 200
    app.stop()
    restores.backups.collect()
    restores.node.client().delete("cp:a")
    code, output = restores.play("find", "verify", __restore_count_tries=1)
    assert code != 0 and "db_g1: 0 keys; db_g2: 1 db_g3: 1" in output, output
    assert restores.play("find", "make", "swap")[0] == 0
    code, output = restores.play("find", "verify", __restore_count_tries=1)
    assert code != 0 and "Wait for the nodes to become members" in output, output


def test_verify_fails_if_an_app_instance_restarted_during_the_restore(restores):
    restores.backups.collect()
    restores.docker.add({"inspect *.State.StartedAt*": lambda _: f"/app_cp_1 {time.time()}"})
    code, output = restores.play("find", "verify")
    assert code != 0 and "during the restore: /app_cp_1" in output, output
