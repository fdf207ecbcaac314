"""`region compare` after unusual epoch histories.

Either the active region raised its epoch again after its promotion, or the other region was promoted more recently.
"""

from __future__ import annotations

import time
from pathlib import Path

import pytest

from app.tests.integration.comparing import compare, cut, replay, write
from tests.support.service.cluster import App
from tests.support.service.two_regions import NAMES, Region, Regions
from tests.support.waiting import wait_for


def found(region: Region, out: Path) -> tuple[dict[str, dict[str, str]], dict[str, object]]:
    """Return ({mode: {key: class}}, the command's summary)."""
    _code, result, lines = compare(region, out)
    classes: dict[str, dict[str, str]] = {"cp": {}, "ap": {}}
    for line in lines:
        classes[line["face"]][line["key"]] = line["class"]
    assert result["complete"] is True, result
    return classes, result


def long_ago(region: Region) -> None:
    """Store a register that is old enough to have certainly been replicated."""
    for name in NAMES:
        long_ago_on(region, name)


def long_ago_on(region: Region, name: str) -> None:
    register = {"t": f"00000001.{1:016x}.{7:028x}", "k": "v", "v": "long ago"}
    region.nodes[name].client().hset("cp:long-ago", mapping=register)


def fence(region: Region, epoch: int) -> None:
    code, result, stderr = region.region("fence", "--epoch", str(epoch), "--reason", "test")
    assert code == 0, (result, stderr)


def unfence(region: Region, epoch: int) -> None:
    code, result, stderr = region.region("unfence", "--epoch", str(epoch), "--confirm", region.name)
    assert code == 0, (result, stderr)


@pytest.mark.parametrize(
    ("how", "known"),
    [
        ("adopted", True),
        *(pytest.param(how, True, marks=pytest.mark.long) for how in ("no move", "unfenced")),
        *(pytest.param(how, False, marks=pytest.mark.long) for how in ("unfenced", "adopted")),
    ],
)
def test_conflicts_are_still_found_after_the_active_region_raises_its_epoch(
    regions: Regions, tmp_path: Path, how: str, known: bool
) -> None:
    """``known`` says whether the guards still record the promotion's epoch. A wipe and repair would erase it."""
    west, east = regions.west, regions.east
    west.run("replicate", "ap")
    old = west.run("serve", "cp"), west.run("serve", "ap")
    for app in old:
        write(app, "k", "over", value="first")
    long_ago(west)
    wait_for("heartbeats", lambda: all(n.client().exists("holdfast:heartbeat") for n in west.nodes.values()))
    cut(regions)
    for app in old:
        write(app, "k", "over", value="acknowledged by west, never arrived")
        app.stop()
    west.kill_nodes()
    regions.fail_over(2)
    copied = {n: east.guard(n)["copied_ms"] for n in NAMES}
    assert {east.guard(n)["promoted_epoch"] for n in NAMES} == {"2"}
    new = east.run("serve", "cp"), east.run("serve", "ap")
    east.run("replicate", "ap")
    for app in new:
        wait_for("serves", app.ready)
        write(app, "k", value="written by east")
    write(new[0], "long-ago", value="written by east")
    east.await_settled()
    if how != "no move":
        fence(east, 3)
    if how == "unfenced":
        unfence(east, 3)
    elif how == "adopted":
        for node in east.nodes.values():  # as if east had served for ten minutes
            node.client().set("holdfast:heartbeat", int(time.time() * 1000) + 600_000)
        words = ("adopt", "--epoch", "4", "--fenced-at", "3", "--confirm", "east")
        assert east.region(*words)[0] == 0
    east.await_settled()
    assert {n: east.guard(n)["copied_ms"] for n in NAMES} == copied, "only a promotion may change copied_ms"
    if not known:
        for node in east.nodes.values():
            assert node.client().hdel("holdfast:guard", "promoted_epoch") == 1
    for node in west.nodes.values():
        node.start()
    fence(west, {"no move": 2, "unfenced": 3, "adopted": 4}[how])
    classes, result = found(west, tmp_path / "lost.jsonl")
    both, only = ("undone", "undone") if how == "adopted" else ("conflict", "safe")
    assert classes["ap"] == {"k": both, "over": only}
    # Only the recorded heartbeats prove that "long-ago" was replicated. Without the promotion's epoch they are not
    # trusted, because `region adopt` might have recorded them.
    doubted = {"long-ago": both} if how == "adopted" and not known else {}
    assert classes["cp"] == {"k": both, "over": only, **doubted}
    assert result["parted_epoch"] == 2, result


def two_regions(regions: Regions) -> dict[str, App]:
    """Cause a split brain at epoch 2, then end the partition so that both regions fence themselves."""
    west, east = regions.west, regions.east
    apps = {"west": west.run("serve", "cp"), "east": east.run("serve", "cp")}
    west.run("replicate", "ap")
    east.run("replicate", "ap")
    write(apps["west"], "west only", value="first")
    long_ago(west)
    wait_for("heartbeats", lambda: all(n.client().exists("holdfast:heartbeat") for n in west.nodes.values()))
    regions.in_step()
    regions.cut_regions()
    cut(regions)
    write(apps["west"], "before the fence", value="acknowledged by west")
    fence(west, 2)
    unfence(west, 2)
    regions.fail_over(2)
    east.await_settled()
    wait_for("east", lambda: apps["east"].write("west first", "acknowledged by east").status == 200)
    wait_for("west", lambda: apps["west"].write("west last", "acknowledged by west").status == 200)
    time.sleep(0.1)
    write(apps["east"], "west last", "before the fence", "long-ago", "east only", value="acknowledged by east")
    write(apps["west"], "west first", "west only", value="acknowledged by west")
    time.sleep(0.1)
    write(apps["east"], "west first", value="acknowledged by east")
    write(apps["west"], "west last", value="acknowledged by west")
    regions.cut_regions(False)
    wait_for("both closed", lambda: west.states() + east.states() == ["fenced"] * 6)
    return apps


@pytest.mark.parametrize("stays", [pytest.param("east", marks=pytest.mark.long), "west"])
def test_after_a_split_brain_the_chosen_region_keeps_its_acknowledged_writes(
    regions: Regions, tmp_path: Path, stays: str
) -> None:
    apps = two_regions(regions)
    chosen, other = (regions.east, regions.west) if stays == "east" else (regions.west, regions.east)
    code, result, stderr = chosen.region("open", "--confirm", stays)
    assert (code, result["why"], result["epoch"]) == (0, "two_regions", 3), stderr
    assert 0 < result["lost_seconds"] < 60, "the loss window must start when the regions diverged"
    code, result, stderr = other.region("open", "--confirm", other.name)
    assert (code, f"{stays} has voting nodes" in stderr) == (6, True), stderr
    wait_for("it serves", apps[stays].ready)
    chosen.await_settled()
    if stays == "east":
        long_ago_on(regions.east, NAMES[0])  # as if this node had missed the later write
    out = tmp_path / "lost.jsonl"
    classes, result = found(other, out)
    both = dict.fromkeys(("west first", "west last", "before the fence"), "conflict")
    if stays == "east":
        # East's "west only" is older than west's, and "long-ago" is known to have been replicated.
        assert classes["cp"] == {**both, "west only": "safe"}
    else:
        # "west only" is not listed, because west overwrote the version that east has. "long-ago" is safe to replay,
        # because only east changed it after it was replicated.
        assert classes["cp"] == {**both, "east only": "safe", "long-ago": "safe"}
    assert result["superseded"] == {"cp": 1, "ap": 0}, result
    code, done, stderr = replay(out, cp=apps[stays])
    assert (code, done["replayed"], done["left"]["conflict"]) == (0, len(classes["cp"]) - 3, 3), stderr
    for key in both:
        assert apps[stays].read(key).json["value"] == f"acknowledged by {stays}", key
