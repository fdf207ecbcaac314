"""A disk fills up during a promotion: the command reports its progress, and the suggested fixes work."""

from __future__ import annotations

from app.tests.integration.node_faults import ended, fill_disk
from tests.support.service.cluster import App
from tests.support.service.two_regions import NAMES, Region, Regions
from tests.support.waiting import wait_for

FULL = "db_g2"


def promoted_onto_a_full_disk(regions: Regions) -> tuple[App, str]:
    """Lose west, and promote east while the disk of db_g2 is full. Return east's app and the command's stderr."""
    west = regions.west.run("serve", "cp")
    assert west.write("k", "acknowledged").status == 200
    regions.in_step()
    app = regions.east.run("serve", "cp")
    regions.west.kill_nodes()
    west.stop()
    regions.detach()
    fill_disk(regions.east.nodes[FULL], 5)
    code, result, stderr = regions.east.region("promote", "--epoch", "2", "--reason", "a drill")
    assert code == 3, (result, stderr)
    wait_for("Redis has ended itself", lambda: ended(regions.east.nodes[FULL]))
    assert FULL in stderr
    assert result["nodes"][FULL] not in ("promoted", "member", "recovering"), result
    return app, stderr


def assert_not_serving(regions: Region, app: App) -> None:
    """Assert that the half-promoted region does not serve."""
    assert not app.ready()
    assert app.write("k", "too early").status == 503
    others = {regions.guard(name)["state"] for name in NAMES if name != FULL}
    assert others == {"recovering"}, others


def test_rerunning_completes_the_promotion_once_disk_space_is_freed(regions: Regions) -> None:
    app, words = promoted_onto_a_full_disk(regions)
    assert "none is promoted" in words
    assert "a full disk" in words
    assert "run this again" in words
    assert "-e without=<node>" in words, "the error must give the runbook's form of the option"
    assert_not_serving(regions.east, app)
    regions.east.nodes[FULL].start()
    code, result, words = regions.east.region("promote", "--epoch", "2", "--reason", "a drill")
    assert (code, set(result["nodes"].values())) == (0, {"promoted"}), (result, words)
    wait_for("every node responds", lambda: app.read("k").status == 200)
    assert app.read("k").json["value"] == "acknowledged"


def test_a_node_with_a_full_disk_can_be_excluded_from_the_promotion(regions: Regions) -> None:
    app, _words = promoted_onto_a_full_disk(regions)
    code, result, stderr = regions.east.region("promote", "--epoch", "2", "--reason", "a drill")
    assert (code, result) == (6, {"result": "refused"}), stderr
    assert f"--without {FULL}" in stderr
    assert f"-e without={FULL}" in stderr, "the error must give the runbook's form of the option"
    assert_not_serving(regions.east, app)
    code, result, stderr = regions.east.region("promote", "--epoch", "2", "--reason", "a drill", "--without", FULL)
    assert code == 0, (result, stderr)
    wait_for("serves", app.ready)
    assert app.read("k").json["value"] == "acknowledged"
