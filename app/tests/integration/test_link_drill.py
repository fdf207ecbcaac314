"""A link drill on real processes: the old region acknowledges writes that the promoted standby never gets."""

from __future__ import annotations

from pathlib import Path

import pytest

from app.tests.integration.live_drill import LiveDrill
from app.tests.integration.probe_command import lines, token, verify
from tests.support.service.two_regions import NAMES, Regions
from tests.support.waiting import wait_for

MODES = ("cp", "ap")


@pytest.mark.long
def test_a_link_drill_passes_and_counts_lost_writes_and_replay_recovers_them(regions: Regions, tmp_path: Path) -> None:
    for region in (regions.west, regions.east):
        region.settings["DATA_FORMAT"] = "2"
        for name in NAMES:
            region.run("replicate", "ap", local=name)
    old, new = ({mode: region.run("serve", mode) for mode in MODES} for region in (regions.west, regions.east))
    edges = {mode: regions.proxies.path(app.port) for mode, app in old.items()}
    targets = [f"--target=a/{mode}=http://127.0.0.1:{edge.port}" for mode, edge in edges.items()]
    drill = LiveDrill(tmp_path, *token(tmp_path))

    def write(more: int) -> None:
        for mode in MODES:
            drill.wait_for_writes(f"a-{mode}-keepalive", more)

    with drill.running(*targets, "--rate=30", "--lock-and-counter"):
        write(5)
        drill.record_fault("link")
        regions.cut_regions()
        for cable in regions.cables.values():
            cable.cut = True
        write(10)
        assert regions.west.region("fence", "--epoch", "2", "--reason", "a link drill")[0] == 0
        regions.fail_over()
        for mode in MODES:
            edges[mode].target = new[mode].port
            old[mode].stop()
        write(10)

    fenced = [f"--target=a/{mode}=http://127.0.0.1:{regions.west.run('serve', mode).port}" for mode in MODES]
    assert verify(drill.log, *fenced, *token(tmp_path), "--rounds=1", code=3)["present"] == 0

    code, record = drill.evaluate()
    assert code == 0, record["reasons"]
    assert record["lost_acked_total"] >= record["lost_acked_after_fault"] > 30
    assert record["rto_seconds"] > record["loss_window_seconds"] > 3 > record["rpo_seconds"]
    assert record["measurement"]["faces"]["cp"]["violations"] > 0, "the probe must see reads that miss the lost writes"
    assert record["measurement"]["lock_and_counter"]["increments_lost"] > 0

    regions.cut_regions(False)
    wait_for("settled", lambda: regions.east.states() == ["member"] * 3)
    export = tmp_path / "export.jsonl"
    assert regions.west.region("compare", "--out", str(export))[0] == 4
    lost = {line["key"] for line in lines(drill.log) if line.get("state") == "lost"}
    assert lost <= {line.get("key") for line in lines(export)}
    urls = [f"--url-{mode}=http://127.0.0.1:{app.port}" for mode, app in new.items()]
    code, result, errors = regions.east.region("replay", str(export), "--drills", *urls, *token(tmp_path))
    assert (code, result["replayed"] >= len(lost)) == (0, True), errors
    assert verify(drill.log, *token(tmp_path))["lost"] == 0
