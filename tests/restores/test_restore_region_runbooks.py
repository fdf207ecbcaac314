"""runbooks/restore_region.yml and restore_key.yml on real nodes: restore, resume, refusals and undo."""

import json
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.restores.restored_regions import RestoredRegion
from tests.restores.restores import west_fenced
from tests.support.service.backups import moment
from tests.support.stubs import Call, Exec, Reply, Rules
from tests.support.waiting import wait_for

PARTIAL_ADOPTION = [sys.executable, Path(__file__).with_name("partial_adoption.py")]


@pytest.fixture(scope="module")
def east(tmp_path_factory: pytest.TempPathFactory) -> Iterator[RestoredRegion]:
    made = RestoredRegion(tmp_path_factory.mktemp("region"))
    made.region.collect()
    try:
        yield made
    finally:
        made.stop()


def fence_misses(east: RestoredRegion, *names: str, status: Reply | None = None) -> Rules:
    """Docker rules by which the fence misses these nodes, until a `region status` succeeds after it.

    `status` replaces the answer to that command.
    """
    nodes, fenced, recovered = east.docker.settings["NODES"], False, False
    for closed_port, name in enumerate(names, 1):
        nodes = nodes.replace(f":{east.region.nodes[name].port}", f":{closed_port}")

    def on_fence(call: Call) -> Exec | None:
        nonlocal fenced
        fenced = True
        return None if recovered else east.docker.holdfast(call, NODES=nodes)

    def on_status(_: Call) -> Reply | None:
        nonlocal recovered
        recovered = fenced and status is None
        return status if fenced else None

    return {"* region fence*": on_fence, "* region status*": on_status}


def two_writes(east: RestoredRegion, first: str, second: str) -> str:
    """Write two values in both modes, and return a time between them.

    Starts with a backup: no AOF watcher runs here, so an earlier restore of a node is only noticed at the next backup.
    """
    east.region.collect()
    for app in (east.cp, east.ap):
        assert app.write("k", first).status == 200
    wait_for(
        "replicated", lambda: all(n.client().hget("ap:k", "v") == first.encode() for n in east.region.nodes.values())
    )
    between = east.region.moment_between()
    for app in (east.cp, east.ap):
        assert app.write("k", second).status == 200
        assert app.write("new", second).status == 200
    wait_for(
        "replicated", lambda: all(n.client().hget("ap:new", "v") == second.encode() for n in east.region.nodes.values())
    )
    east.region.collect()
    return moment(between)


def assert_value(east: RestoredRegion, value: str) -> None:
    for app in (east.cp, east.ap):
        wait_for("serves", lambda app=app: app.ready() and app.read("k").status == 200)
        assert app.read("k").json["value"] == value


def assert_all_vote(east: RestoredRegion) -> None:
    """Assert that every node votes, at the same epoch, after a fence was lifted."""
    assert east.region.states() == ["member"] * 3
    assert len({east.region.guard(name)["region_epoch"] for name in east.region.nodes}) == 1


@pytest.mark.long
def test_an_interrupted_region_restore_can_be_resumed_and_undone(east: RestoredRegion) -> None:
    to = two_writes(east, "first", "second")
    code, output = east.play("restore_region", to="2020-01-01T00:00:00Z", confirm="east")
    assert "is before the first" in output, output
    assert (code != 0, east.region.states(), east.kept()) == (True, ["member"] * 3, [])

    with east.docker.override({"exec * compare *": Reply(stderr="the comparison crashed", code=1)}):
        code, output = east.play("restore_region", to=to, confirm="east")
    assert "the comparison crashed" in output, output
    assert (code != 0, east.staged()) == (True, []), "the failed run must remove its staged data"
    code, output = east.play("restore_region", to=to, confirm="west")
    assert "'west' is not 'east'" in output, output
    assert (code != 0, east.region.states(), east.staged()) == (True, ["member"] * 3, [])

    # Interrupt the run after the data swap. The same command resumes it; other commands are refused.
    with east.docker.override({"start db_g3": Reply(stderr="the daemon does not answer", code=1)}):
        code, output = east.play("restore_region", to=to, confirm="east")
    assert code != 0
    assert "db_g1 CP: 1 keys get an older value, 1 disappear" in output, output
    assert "the daemon does not answer" in output, output
    assert "for example: ap:k (changed)" in output, output
    assert [line for line in east.record()["facts"]["preview"] if "example" in line] == [], (
        "the record must not contain user keys"
    )
    first_run = east.runs()[-1]
    code, output = east.play("restore_key", face="cp", key="k", to=to)
    assert f"-e abandon={first_run}" in output, output
    code, output = east.play("restore_region", abandon=first_run, confirm="east")
    assert f"Run {first_run} has already swapped the data on host-db_g1" in output, output
    code, output = east.play("restore_region", to=to, confirm="east")
    assert code == 0, output
    assert_value(east, "first")
    assert east.cp.read("new").code == "not_found"
    assert east.kept() == [f"db_g{n}.before-{first_run}" for n in (1, 2, 3)]
    assert east.cp.write("k", "third").json["version"].startswith("00000003.")

    code, output = east.play("restore_region", undo=first_run, confirm="east")
    assert code == 0, output
    assert_value(east, "second")
    assert east.ap.read("new").json["value"] == "second"
    assert east.cp.write("k", "fourth").json["version"].startswith("00000005.")
    assert len(east.kept()) == 3, "the undo must keep the data that it replaces"

    kept = east.kept()
    code, output = east.play("restore_region", undo=first_run, confirm="east")
    assert f"already rolled back {first_run}" in output, output
    assert (code != 0, east.region.states(), east.kept()) == (True, ["member"] * 3, kept)
    assert east.cp.read("k").json["value"] == "fourth"


@pytest.mark.long
def test_a_run_that_swapped_no_data_can_be_abandoned(east: RestoredRegion) -> None:
    """Three cases: interrupted after fencing one node, no node fenced, and interrupted while stopping the fenced
    nodes.
    """
    to = two_writes(east, "old", "new")
    kept = east.kept()
    for fault, expected in (
        (fence_misses(east, "db_g2", "db_g3", status=Reply(stderr="nobody answers", code=1)), "nobody answers"),
        (
            fence_misses(east, *east.region.nodes),
            "The fence did not reach db_g1, db_g2, db_g3, so no data was swapped.",
        ),
        ({"stop db_g3": Reply(stderr="the daemon is busy", code=1)}, "the daemon is busy"),
    ):
        with east.docker.override(fault):
            code, output = east.play("restore_region", to=to, confirm="east")
        assert expected in output, output
        assert (code != 0, east.kept()) == (True, kept)
        run = east.runs()[-1]
        code, output = east.play("restore_region", to="2026-01-01T00:00:00Z", confirm="east")
        assert f"-e abandon={run} cancels" in output, output
        code, output = east.play("restore_region", abandon=run, confirm="east")
        assert code == 0, output
        assert_value(east, "new")
        assert_all_vote(east)
        assert east.kept() == kept


@pytest.mark.long
def test_no_data_is_swapped_if_the_fence_misses_a_node(east: RestoredRegion) -> None:
    """A rerun succeeds with new epochs, because the epoch of a lifted fence cannot be reused."""
    to = two_writes(east, "older", "newer")
    kept = east.kept()
    with east.docker.override(fence_misses(east, "db_g2")):
        code, output = east.play("restore_region", to=to, confirm="east")
    assert "The fence did not reach db_g2, so no data was swapped. The region is serving as before" in output, output
    assert (code != 0, east.kept()) == (True, kept)
    assert_all_vote(east)
    assert_value(east, "newer")
    code, output = east.play("restore_region", to=to, confirm="east")
    assert code == 0, output
    assert_value(east, "older")
    assert len(east.kept()) == len(kept) + 3


@pytest.mark.long
def test_a_restore_that_promoted_only_some_nodes_can_be_resumed(east: RestoredRegion) -> None:
    """Two of three nodes are promoted.

    That quorum accepts writes, but cannot read restored keys until the third is promoted.
    """
    to = two_writes(east, "before", "after")
    with east.docker.override({"* region adopt*": lambda call: east.docker.holdfast(call, PARTIAL_ADOPTION)}):
        code, output = east.play("restore_region", to=to, confirm="east")
    assert "not all nodes are promoted" in output, output
    assert (code != 0, east.region.states()) == (True, ["promoted", "promoted", "recovering"])
    run = east.runs()[-1]
    code, output = east.play("restore_region", to="2026-01-01T00:00:00Z", confirm="east")
    assert f"Run {run} started to restore" in output, output
    code, output = east.play("restore_region", to=to, confirm="east")
    assert code == 0, output
    assert "swap no more data" in output, output
    assert_value(east, "before")
    east.region.await_settled()


@pytest.mark.long
def test_restore_key_uses_the_active_regions_epoch(east: RestoredRegion) -> None:
    """The other region is fenced at a higher epoch, but writes and responses still carry the active region's epoch."""
    to = two_writes(east, "wanted", "wrong")
    with west_fenced(east.root / "west", east.docker, epoch=99):
        code, output = east.play("restore_key", face="cp", key="k", to=to, write="yes", confirm="k")
    assert code == 0, output
    assert east.cp.read("k").json["value"] == "wanted"


@pytest.mark.long
def test_a_key_with_special_characters_is_restored_to_its_value_a_few_seconds_ago(east: RestoredRegion) -> None:
    """The restore time is later than the newest backup, and is given in the audit log's format."""
    key = "-x {{ 7*7 }} $HOME"
    east.region.collect()
    assert east.cp.write(key, "wanted").status == 200
    to = moment(east.region.moment_between()).replace("Z", ".250+00:00")
    assert east.cp.write(key, "wrong").status == 200
    (east.root / "text.yml").write_text("".join(f"{name}: !unsafe '{key}'\n" for name in ("key", "confirm")))
    code, output = east.play("restore_key", "-e", f"@{east.root}/text.yml", face="cp", to=to, write="1")
    assert code == 0 and east.cp.read(key).json["value"] == "wanted", output
    assert "7*7" not in json.dumps(east.record()), "the record must not contain user keys"


@pytest.mark.long
def test_a_region_is_restored_to_its_state_a_few_seconds_ago(east: RestoredRegion) -> None:
    east.region.collect()
    assert east.cp.write("k", "good").status == 200
    to = east.region.moment_between() * 1000
    assert east.cp.write("k", "bad").status == 200
    for options in (["--check"], []):
        code, output = east.play("restore_region", *options, to=to, confirm="east")
        assert code == 0 and "fresh backup" in output, output
    assert wait_for("serves", lambda: east.cp.read("k").json.get("value")) == "good"


@pytest.mark.long
def test_after_a_mass_deletion_a_host_without_spare_memory_restores_without_a_preview(east: RestoredRegion) -> None:
    node = east.region.nodes["db_g1"].client()
    node.setrange("bulk", 60_000_000, "x")
    to = two_writes(east, "wanted", "wrong")
    node.delete("bulk")
    (east.root / "meminfo").write_text(f"MemAvailable: {170 * 1024} kB\n")
    given = {"to": to, "__restore_region_meminfo": str(east.root / "meminfo")}

    code, output = east.play("restore_key", face="cp", key="k", **given)
    assert code != 0 and "-e without=db_g1" in output and east.staged() == [], output
    code, output = east.play("restore_key", face="cp", key="k", without="db_g1", **given)
    assert code == 0, output

    code, output = east.play("restore_region", confirm="east", **given)
    assert code == 0 and "NO PREVIEW on host-db_g1" in output and "db_g2 CP:" in output, output
    assert_value(east, "wanted")
    assert east.region.nodes["db_g1"].client().delete("bulk") == 1
    east.region.await_settled()


@pytest.mark.long
def test_a_run_that_loses_its_lock_stops(east: RestoredRegion) -> None:
    """A run that loses its lock while fencing swaps no data; one that loses it while swapping promotes no node.

    A rerun finishes.
    """
    to = two_writes(east, "kept", "undone")
    kept, lock = east.kept(), east.root / "db_g1.lock"

    def take_over_lock(call: Call) -> None:
        new = east.place / f"lock.{id(call)}"  # several hosts may call at once
        new.write_text(json.dumps(json.loads(lock.read_text()) | {"run": "another", "holder": "somebody"}))
        new.rename(lock)

    for at, states, swapped in (("* region fence*", ["fenced"] * 3, 0), ("stop db_g1", ["recovering"] * 3, 3)):
        with east.docker.override({at: take_over_lock}):
            code, output = east.play("restore_region", to=to, confirm="east")
        assert "it belongs to somebody" in output, output
        assert (code != 0, east.region.states(), len(east.kept())) == (True, states, len(kept) + swapped)
        lock.unlink()
    code, output = east.play("restore_region", to=to, confirm="east")
    assert code == 0, output
    assert_value(east, "kept")


@pytest.mark.long
def test_rerunning_a_completed_restore_swaps_no_data(east: RestoredRegion) -> None:
    """Simulates a restore that finished but was not marked as ended.

    The nodes vote, so a rerun neither fences them nor swaps their data, even if the saved pre-restore data has been
    deleted.
    """
    to = two_writes(east, "then", "now")
    code, output = east.play("restore_region", to=to, confirm="east")
    assert code == 0, output
    [path] = (east.root / "restored").glob(f"{east.runs()[-1]}.json")
    record = json.loads(path.read_text())
    assert (record["ended"], record["to"], record["without"]) == (True, to, [])
    path.write_text(json.dumps(record | {"ended": False}) + "\n")
    for name in east.kept():
        shutil.rmtree(east.data / name)  # as playbooks/leftovers.yml would
    assert east.cp.write("k", "since").status == 200
    code, output = east.play("restore_region", to=to, confirm="east")
    assert code == 0, output
    assert "swap no more data" in output, output
    assert (east.region.states(), east.kept()) == (["member"] * 3, [])
    assert east.cp.read("k").json["value"] == "since"
    assert json.loads(path.read_text())["ended"]
