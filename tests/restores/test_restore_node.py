"""runbooks/restore_node.yml end to end on real nodes: restore, undo and refusals."""

import pytest

from tests.restores.restores import running
from tests.support.waiting import wait_for

pytestmark = pytest.mark.root  # the role gives files to the node's user
PHASES = ["Open", "Preflight", "Confirm", "Prepare", "Switch", "Verify", "Close"]


@pytest.fixture(scope="module")
def restores(tmp_path_factory):
    with running(tmp_path_factory.mktemp("restores")) as made:
        yield made


@pytest.fixture(scope="module")
def apps(restores):
    return {mode: restores.cluster.run("serve", mode) for mode in ("cp", "ap")}


@pytest.mark.long
def test_a_lost_node_is_restored_and_a_restore_can_be_undone(restores, apps):
    assert apps["cp"].write("kept", "1").status == 200
    restores.backups.collect()
    restores.lose_data()
    assert apps["cp"].write("meanwhile", "2").status == 200
    code, output = restores.runbook(apps, to="newest")
    assert code == 0, output
    [record] = restores.records()
    assert record["verdict"] == "passed" and [phase["title"] for phase in record["phases"]] == PHASES
    assert record["facts"]["restored"]["source"] == "host" and record["facts"]["restored"]["moment"]
    assert restores.state() == "member" and restores.kept() == []
    assert restores.node.client().hget("cp:meanwhile", "v") == b"2"

    code, output = restores.runbook(apps, to="nothing")
    assert code == 0, output
    assert restores.state() == "member" and restores.node.client().exists("cp:kept")
    [kept] = restores.kept()
    run = kept.removeprefix("db_g1.before-")
    assert (restores.cluster.root / "evidence" / run / "record.json").is_file()

    code, output = restores.runbook(apps, undo=run)
    assert code == 0, output
    assert f"saved by run {run}" in output
    assert restores.state() == "member" and restores.kept() != [kept] and len(restores.kept()) == 1


@pytest.mark.long
def test_the_restore_aborts_if_another_node_fails_during_preparation(restores, apps):
    """Stopping a second node would lose the quorum. The previous test is the control."""
    restores.backups.collect()
    before = restores.node.client().info("server")["run_id"], restores.kept()
    other = restores.cluster.nodes["db_g2"]
    try:
        with restores.docker.override({"run * backup restore *": lambda _: other.process.kill()}):
            code, output = restores.runbook(apps, to="newest")
        assert code != 0 and "Without db_g1 the region has no quorum" in output, output
        assert output.index("Build the data directories") < output.index("Without db_g1"), output
        assert (restores.node.client().info("server")["run_id"], restores.kept()) == before
    finally:
        other.kill()
        other.start()
    wait_for("all vote", lambda: restores.state() == "member" and apps["cp"].ready())


@pytest.mark.long
def test_refused_runs_change_nothing(restores, apps):
    """Control: the last run, in check mode, is accepted."""
    restores.backups.collect()
    before = restores.tree()
    for expected, variables in {
        "host is 'there'": {"host": "there", "to": "newest"},
        "-e undo=<run>": {"to": "newest", "undo": "x"},
        "-e to=newest": {},
        "node is db_g9; here has db_g1": {"node": "db_g9", "to": "newest"},
        "node is not given; here has db_g1": {"node": "", "to": "newest"},
        "is before the first": {"to": "2020-01-01T00:00:00Z"},
        "'db_g7' is not 'db_g1'": {"to": "newest", "confirm": "db_g7"},
        "reason is ''": {"to": "newest", "reason": ""},
    }.items():
        code, output = restores.runbook(apps, **variables)
        assert code != 0 and expected in output, output
    assert restores.tree() == before and restores.state() == "member"
    code, output = restores.runbook(apps, "--check", to="newest")
    assert code == 0 and "Stop db_g1 on here" in output, output
    assert restores.tree() == before
