"""On real nodes, an old region's unreplicated writes are found, classified and replayed after a failover."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import pytest

from app.tests.integration.comparing import compare, replay
from tests.support.service.cluster import SECRET_KEY, TOKENS, App
from tests.support.service.two_regions import NAMES, Regions
from tests.support.waiting import wait_for

HERE = Path(__file__).resolve().parent
HARD = 'a/ü€ "%2F\\/\u2028?x=1#'  # a key that needs escaping in every layer
LARGE = "ü" * (512 * 1024)  # 1 MiB


@pytest.fixture(autouse=True)
def _source(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PYTHONPATH", str(HERE.parents[1] / "src"))


def by_class(lines: list[dict[str, Any]], mode: str) -> dict[str, set[str]]:
    found: dict[str, set[str]] = {"safe": set(), "conflict": set()}
    for line in lines:
        if line["face"] == mode:
            found[line["class"]].add(line["key"])
    return found


SAFE = {"lost", "over", "deleted", HARD, "large", "__drill:r:z:w1"}
CONFLICT = {"both", "both-deleted"}


def held(app: App) -> dict[str, tuple[str | None, str | None]]:
    """The (error code, version) that a client reads for each key that a replay might write."""
    answers = {key: app.read(key) for key in SAFE | CONFLICT | {"one-node"}}
    return {key: (answer.code, answer.json.get("version")) for key, answer in answers.items()}


def lose(regions: Regions) -> tuple[App, App]:
    """Give west unreplicated writes, fail over to east and write there. Return east's CP and AP instances."""
    west, east = regions.west, regions.east
    pulls = west.run("replicate", "ap")
    old = {"cp": west.run("serve", "cp"), "ap": west.run("serve", "ap")}
    for app in old.values():
        for key in ("kept", "over", "deleted", "both", "both-deleted", "deleted-twice"):
            assert app.write(key, f"before {key}").status == 200
    for node in west.nodes.values():  # "long-ago" is replicated and later overwritten in east, so it is not lost
        made = {"t": f"00000001.{1:016x}.{7:028x}", "k": "v", "v": "long ago"}
        node.client().hset("cp:long-ago", mapping=made)
    long_ago = {"ver": f"00000001.{1:012x}0000.db_g1", "k": "v", "v": "long ago"}
    west.nodes["db_g1"].client().hset("ap:long-ago", mapping=long_ago)
    wait_for("heartbeats", lambda: all(n.client().exists("holdfast:heartbeat") for n in west.nodes.values()))
    pulls.stop()
    regions.in_step()
    for cable in regions.cables.values():
        cable.cut = True
    for app in old.values():
        for key in ("lost", "over", HARD, "both", "both-deleted", "__drill:r:z:w1"):
            assert app.write(key, f"after {key}").status == 200
        assert app.write("large", LARGE).status == 200
        for key in ("deleted", "deleted-twice"):
            assert app.delete(key).status == 200
        assert app.write("never", "1").status == 200
        assert app.delete("never").status == 200
    stamp = f"00000001.{int(time.time() * 1000):016x}.{9:028x}"
    west.nodes["db_g2"].client().hset("cp:one-node", mapping={"t": stamp, "k": "v", "v": "not acknowledged"})
    code, result, stderr = west.region("fence", "--epoch", "2", "--reason", "drill")
    assert code == 0, (result, stderr)
    for app in old.values():
        app.stop()
    regions.fail_over()
    new = east.run("serve", "cp"), east.run("serve", "ap")
    east.run("replicate", "ap")  # without a replicator, AP reads are stale, and replay rejects stale reads
    east.await_settled()
    for app in new:
        wait_for("serves", app.ready)
        assert app.read("long-ago").json["value"] == "long ago"
        for key in ("kept", "both", "long-ago"):
            assert app.write(key, f"since {key}").status == 200
        for key in ("both-deleted", "deleted-twice"):
            assert app.delete(key).status == 200
    wait_for("AP reads are not stale", lambda: not new[1].read("kept").json["stale"])
    return new


def test_unreplicated_writes_are_listed_and_the_safe_ones_are_replayed(regions: Regions, tmp_path: Path) -> None:
    cp, ap = lose(regions)
    out = tmp_path / "lost.jsonl"
    code, result, lines = compare(regions.west, out)
    assert (code, result["result"], result["complete"]) == (4, "found", True), result
    assert (result["region"], result["serving"], result["epoch"]) == ("west", "east", 2)
    assert out.stat().st_mode & 0o777 == 0o600
    # "kept" was replicated just before the cut, then overwritten in east. It counts as a conflict unless a later
    # heartbeat proves that it was replicated, which depends on timing.
    proven = {mode: count == 2 for mode, count in result["superseded"].items()}
    wrote_over = {mode: CONFLICT if known else CONFLICT | {"kept"} for mode, known in proven.items()}
    assert by_class(lines, "cp") == {"safe": SAFE | {"one-node"}, "conflict": wrote_over["cp"]}
    assert by_class(lines, "ap") == {"safe": SAFE, "conflict": wrote_over["ap"]}
    assert set(result["superseded"].values()) <= {1, 2}, "expected the key 'long-ago', and possibly 'kept'"
    assert result["moot"] == {"cp": 2, "ap": 2}, "expected the keys 'deleted-twice' and 'never'"
    counted = {mode: len(keys) for mode, keys in wrote_over.items()}
    assert result["found"]["cp"] == {"safe": 6, "conflict": counted["cp"], "undone": 0, "unacknowledged": 1, "drill": 1}
    assert result["found"]["ap"] == {"safe": 5, "conflict": counted["ap"], "undone": 0, "unacknowledged": 0, "drill": 1}
    cps = {line["key"]: line for line in lines if line["face"] == "cp"}
    assert cps["one-node"] | {"there": None, "nodes": ["db_g2"], "acknowledged": False} == cps["one-node"]
    assert cps["lost"] | {"kind": "value", "value": "after lost", "acknowledged": True} == cps["lost"]
    assert len(cps["lost"]["nodes"]) >= 2
    assert (cps["deleted"]["kind"], cps["deleted"]["value"], cps["deleted"]["there"]["kind"]) == (
        "tombstone",
        None,
        "value",
    )
    assert cps["both"]["there"]["version"].startswith("00000002.")
    assert cps["__drill:r:z:w1"]["drill"] is True
    assert next(ln for ln in lines if ln["face"] == "ap" and ln["key"] == "lost")["nodes"] == ["db_g1"]

    conflicts = {mode: app.read("both").json for mode, app in (("cp", cp), ("ap", ap))}
    code, result, stderr = replay(out, "--of", "west", cp=cp, ap=ap)
    assert (code, result["replayed"], result["already"], result["changed"], result["failed"]) == (0, 11, 0, 0, 0), (
        stderr
    )
    assert result["left"] == {"safe": 2, "conflict": sum(counted.values()), "undone": 0}, "drills and conflicts remain"
    for app in (cp, ap):
        for key in ("lost", "over", HARD):
            assert app.read(key).json["value"] == f"after {key}"
        assert app.read("large").json["value"] == LARGE
        assert app.read("deleted").code == "not_found"
        assert app.read("both-deleted").code == "not_found"
        assert app.read("both").json["value"] == "since both"
    assert cp.read("one-node").json["value"] == "not acknowledged"
    assert conflicts["cp"]["version"] == cp.read("both").json["version"]
    written = [e for e in cp.entries() if e["event"] == "CP_COMMIT" and e.get("key") == "lost"]
    assert [(e["actor"], e["operation"]) for e in written] == [("boss", "write")], "a replayed write must be audited"

    versions = {key: cp.read(key).json["version"] for key in ("lost", "over", "large")}
    code, result, stderr = replay(out, cp=cp, ap=ap)
    assert (code, result["replayed"], result["already"]) == (0, 0, 11), "a second replay must change nothing"
    assert versions == {key: cp.read(key).json["version"] for key in versions}
    code, result, lines = compare(regions.west, out)
    assert by_class(lines, "cp") == {"safe": {"__drill:r:z:w1"}, "conflict": wrote_over["cp"]}
    code, result, stderr = replay(out, "--class", "conflict", "--key", "both", "--drills", cp=cp)
    assert (code, result["replayed"]) == (0, 1), stderr
    assert cp.read("both").json["value"] == "after both"

    # Negative control: without the last replicated heartbeats, "long-ago" becomes a conflict.
    for node in regions.east.nodes.values():
        assert node.client().hdel("holdfast:guard", "copied_ms") == 1
    lines = compare(regions.west, out)[2]
    assert [by_class(lines, mode)["conflict"] & {"long-ago"} for mode in ("cp", "ap")] == [{"long-ago"}] * 2


def test_a_replay_with_drills_counts_the_applications_keys_apart(regions: Regions, tmp_path: Path) -> None:
    cp, ap = lose(regions)
    out = tmp_path / "lost.jsonl"
    compare(regions.west, out)
    for key in ("over", "__drill:r:z:w1"):
        assert cp.write(key, "by a client").status == 200
    _, result, stderr = replay(out, "--drills", cp=cp, ap=ap)
    assert (result["replayed"], result["changed"]) == (11, 2), stderr
    own = result["applications"]
    assert (own["replayed"], own["changed"], own["changed_keys"], own["left"]) == (10, 1, ["over"], result["left"])


def test_replay_skips_and_reports_keys_changed_since_the_comparison(regions: Regions, tmp_path: Path) -> None:
    cp, ap = lose(regions)
    out = tmp_path / "lost.jsonl"
    compare(regions.west, out)
    assert cp.write("over", "by a client").status == 200
    assert cp.write("lost", "by a client").status == 200
    assert cp.delete("deleted").status == 200
    code, result, stderr = replay(out, cp=cp)
    assert (code, result["result"], sorted(result["changed_keys"])) == (4, "changed", ["lost", "over"]), stderr
    assert (result["replayed"], result["already"]) == (3, 1)
    assert cp.read("over").json["value"] == cp.read("lost").json["value"] == "by a client"
    assert ap.read("lost").code == "not_found", "AP writes must not be replayed without an AP URL"
    # Negative control: a replay that does not check for changes overwrites the client's value.
    code, result, stderr = replay(out, launch=(str(HERE / "broken_replay.py"),), cp=cp)
    assert (code, result["changed"]) == (0, 0), stderr
    assert cp.read("over").json["value"] == "after over"


def test_replay_refuses_bad_arguments_tokens_and_files(regions: Regions, tmp_path: Path) -> None:
    cp, ap = lose(regions)
    out = tmp_path / "lost.jsonl"
    compare(regions.west, out)
    before = {app: held(app) for app in (cp, ap)}
    for wrong, code, what in (
        (lambda: replay(out, "--of", "east", cp=cp), 6, "from region west"),
        (lambda: replay(out, cp=cp, token="reader"), 6, "forbidden"),
        (lambda: replay(out, cp=cp, token="nobody-0000000000001"), 6, "unauthorized"),
        (lambda: replay(out), 2, "--url-cp"),
        (lambda: replay(out, "--rate", "0", cp=cp), 2, "--rate"),
        (lambda: replay(tmp_path / "none", cp=cp), 2, "cannot be read"),
    ):
        got = wrong()
        assert got[0] == code, got
        assert what in got[2]
    whole = out.read_bytes()
    cut = tmp_path / "cut.jsonl"
    for part, code in ((whole[: len(whole) // 2], 2), (whole.rpartition(b'{"type"')[0], 2)):
        cut.write_bytes(part)
        assert replay(cut, cp=cp)[0] == code
    summary = json.loads(whole.splitlines()[-1])
    for change, words in (({"complete": False}, "incomplete"), ({"epoch": 3}, "rerun compare")):
        cut.write_bytes(whole[: whole.rindex(b'{"type"')] + json.dumps(summary | change).encode() + b"\n")
        got = replay(cut, cp=cp)
        assert got[0] == 6, got
        assert words in got[2]
    assert held(ap) == before[ap]
    written = {key for key, answer in held(cp).items() if answer != before[cp][key]}
    assert len(written) <= 1, "replay must stop after the first write reveals the wrong epoch"


def test_compare_refuses_bad_arguments_and_unsuitable_regions(regions: Regions, tmp_path: Path) -> None:
    out = tmp_path / "lost.jsonl"
    code, result, stderr = regions.west.region("compare", "--out", str(out))
    assert (code, result["result"]) == (6, "refused"), "compare must refuse while the other region is not active"
    assert "no node in PEER_NODES" in stderr
    code, result, stderr = regions.west.region("compare", "--out", str(out), PEER_NODES="")
    assert code == 2
    assert "PEER_NODES" in stderr
    assert regions.west.region("compare", "--out", str(out), "--without", "db_g9")[0] == 2
    regions.west.region("fence", "--epoch", "2", "--reason", "drill")
    regions.fail_over()
    code, result, stderr = regions.east.region("compare", "--out", str(out))
    assert (code, result["result"]) == (6, "refused"), "compare must refuse to run in the active region"
    assert not out.exists()
    regions.east.nodes["db_g3"].kill()
    code, result, stderr = regions.west.region("compare", "--out", str(out))
    assert code == 6
    assert "--without-peer db_g3" in stderr
    assert regions.west.region("compare", "--out", str(out), "--without-peer", "db_g3")[0] == 0
    code, result, stderr = regions.west.region("compare", "--out", str(tmp_path / "no" / "x"))
    assert code in (2, 6)


def fill(regions: Regions, count: int, size: int = 20) -> None:
    """Store registers in west and wait until they are replicated."""
    for node in regions.west.nodes.values():
        pipe = node.client().pipeline(transaction=False)
        for i in range(count):
            made = {"t": f"00000001.{1:016x}.{i:028x}", "k": "v", "v": "x" * size}
            pipe.hset(f"cp:k{i}", mapping=made)
        pipe.execute()
    regions.in_step()


def test_a_node_failure_marks_the_output_as_incomplete(regions: Regions, tmp_path: Path) -> None:
    fill(regions, 20_000)
    cp, _ap = lose(regions)
    out = tmp_path / "lost.jsonl"
    for whose, node in ((regions.west, "db_g2"), (regions.east, "db_g2")):
        command = [sys.executable, "-m", "holdfast", "region", "compare", "--out", str(out)]
        victim = whose.nodes[node]
        running = subprocess.Popen(command, env=regions.west.env("cp"), stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        wait_for("it reads", lambda: list(tmp_path.glob("*.part")), pause=0.001)
        victim.kill()
        result = json.loads(running.communicate(timeout=60)[0])
        assert (running.returncode, result["result"], result["complete"]) == (3, "incomplete", False), result
        assert node in result["problem"]
        summary = json.loads(out.read_text().splitlines()[-1])
        assert (summary["type"], summary["complete"]) == ("summary", False)
        assert replay(out, cp=cp)[0] == 6
        victim.start()
        if whose is regions.east:
            break
        # West's other nodes were scanned completely, so only keys stored on db_g2 alone may be missing.
        lines = [json.loads(text) for text in out.read_text().splitlines()][:-1]
        assert by_class(lines, "cp")["safe"] >= SAFE
        out.unlink()
    assert not list(tmp_path.glob("*.part"))


def test_a_dead_node_of_the_old_region_must_be_excluded_explicitly(regions: Regions, tmp_path: Path) -> None:
    lose(regions)
    regions.west.nodes["db_g3"].kill()
    out = tmp_path / "lost.jsonl"
    code, result, lines = compare(regions.west, out)
    assert (code, result["complete"]) == (3, False)
    assert by_class(lines, "cp")["safe"] >= SAFE
    code, result, lines = compare(regions.west, out, "--without", "db_g3")
    assert (code, result["complete"], result["without"]) == (4, True, ["db_g3"])
    one = next(line for line in lines if line["key"] == "one-node")
    assert one["acknowledged"] is True, "the excluded node may have completed the write's quorum"


def test_out_dash_writes_the_list_to_stdout_and_the_summary_to_stderr(regions: Regions) -> None:
    lose(regions)
    command = [sys.executable, "-m", "holdfast", "region", "compare", "--out", "-", "--json"]
    env = regions.west.env("cp", AUDIT_PSEUDONYMISE="on")
    done = subprocess.run(command, env=env, capture_output=True, text=True, timeout=60)
    lines = [json.loads(text) for text in done.stdout.splitlines()]
    assert lines[-1]["type"] == "summary"
    assert lines[-1]["complete"] is True
    assert {line["key"] for line in lines[:-1]} >= SAFE
    summary = json.loads(done.stderr.splitlines()[-1])
    assert (done.returncode, summary["result"], summary["lines"]) == (4, "found", len(lines) - 1)
    assert all(e["key"].startswith("p:") for e in summary["examples"]), "keys must be pseudonymised in the summary"
    assert SECRET_KEY not in done.stdout + done.stderr


def test_compare_finds_nothing_after_a_clean_switchover(regions: Regions, tmp_path: Path) -> None:
    fill(regions, 1000)
    regions.west.region("fence", "--epoch", "2", "--reason", "drill")
    regions.fail_over()
    for node in regions.west.nodes.values():
        node.client().config_set("min-replicas-to-write", 1)  # rejects all writes, as with a full disk
    code, result, lines = compare(regions.west, tmp_path / "lost.jsonl")
    assert (code, result["result"], result["keys"], lines) == (0, "ok", 1000, [])
    assert {regions.east.guard(n)["copied_ms"] for n in NAMES} == {""}, "copied_ms must be empty without a heartbeat"


def test_a_killed_replay_can_be_rerun_and_respects_the_rate_limit(regions: Regions, tmp_path: Path) -> None:
    count, rate = 300, 100
    regions.west.region("fence", "--epoch", "2", "--reason", "drill")
    regions.fail_over()
    for node in regions.west.nodes.values():
        pipe = node.client().pipeline(transaction=False)
        for i in range(count):
            pipe.hset(f"cp:k{i}", mapping={"t": f"00000001.{1:016x}.{i:028x}", "k": "v", "v": f"value {i}"})
        pipe.execute()
    cp = regions.east.run("serve", "cp")
    wait_for("serves", cp.ready)
    out = tmp_path / "lost.jsonl"
    assert len(compare(regions.west, out)[2]) == count
    token = tmp_path / "token"
    token.write_text(TOKENS["boss"])
    command = [sys.executable, "-m", "holdfast", "region", "replay", str(out), "--token-file", str(token)]
    command += ["--url-cp", f"http://127.0.0.1:{cp.port}", "--rate", str(rate)]
    first = subprocess.Popen(command, env=os.environ, stdout=subprocess.DEVNULL)
    node = regions.east.nodes["db_g1"].client()
    wait_for("it writes", lambda: len(node.keys("cp:k*")) > 50)
    first.kill()
    first.wait()
    assert len(node.keys("cp:k*")) < count
    started = time.monotonic()
    code, result, stderr = replay(out, "--rate", str(rate), cp=cp)
    assert time.monotonic() - started > count / rate - 0.1
    assert (code, result["replayed"] + result["already"]) == (0, count), (result, stderr)
    assert result["already"] > 50
    assert result["replayed"] > 0
    assert cp.read("k7").json["value"] == "value 7"
