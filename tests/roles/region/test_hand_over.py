"""A region hands over, or serves again, or the run says that it refuses: the role's own tasks, with a docker that answers as it is told."""

import json
import shutil

import pytest
from plays import run
from programs import write_program
from runs import ROOT

#: Answers each command of `holdfast region` as it is told (exit code, standard output, standard error), and notes it.
DOCKER = """#!/usr/bin/env python3
import json, pathlib, sys
place = pathlib.Path(__file__).parent
if "ps" in sys.argv:
    print("app_cp_1")
    sys.exit(0)
if "status" in sys.argv:
    print((place / "status").read_text())
    sys.exit(0)
word = next(word for word in sys.argv if word in ("fence", "unfence")) + (" by run" if "compose" in sys.argv else "")
with (place / "asked").open("a") as asked:
    asked.write(word + "\\n")
code, out, err = json.loads((place / "answers").read_text())[word]
print(out)
print(err, file=sys.stderr)
sys.exit(code)
"""
FENCED = [0, '{"epoch": 7}', ""]
LATE = [3, '{"epoch": 7}', "holdfast region: fenced, but not shown within 10 s by the other region's db_g2"]
OPEN = [0, "{}", ""]
NO_SERVICE = [1, "", "Error response from daemon: container app_cp_1 is not running"]
SHUT = [6, "{}", "holdfast region: only no node of the other region shows that it was not promoted; nothing was changed"]


COPY = {"reachable": True, "role": "replica", "link": "up"}


def hand_over(place, monkeypatch, peers=(COPY, COPY), entry="hand_over", fence_seconds=20, **answers):
    """(exit code, which commands were run, what was said) with three hosts, and a play after it."""
    shutil.copytree(ROOT / "roles/region", place / "roles/region")
    for after_the_fence in ("start", "export"):
        (place / f"roles/region/tasks/{after_the_fence}.yml").write_text("[]")
    module = place / "roles/region/library/holdfast_command.py"
    module.write_text(module.read_text().replace("/opt/holdfast", str(place)))
    variables = place / "roles/region/vars/main.yml"
    variables.write_text(variables.read_text().replace("fence_seconds: 20", f"fence_seconds: {fence_seconds}"))
    write_program(place / "docker", DOCKER)
    (place / "answers").write_text(json.dumps({name.replace("_", " "): answer for name, answer in answers.items()}))
    (place / "status").write_text(
        json.dumps({"region": "east", "nodes": {}, "peers": {f"db_g{n}": peer for n, peer in enumerate(peers, 1)}})
    )
    monkeypatch.setenv("PATH", str(place), prepend=":")
    task = {"ansible.builtin.import_role": {"name": "region", "tasks_from": entry}, "name": "Hand over"}
    given = {"region": "east", "region_other": "west", "region_epoch": 7, "region_reason": "a planned move", "region_nodes": []}
    given |= {"region_export_file": str(place / "export")}
    after = {"name": "Go on", "ansible.builtin.debug": {"msg": "WENT ON"}}
    play = {"hosts": "zones", "any_errors_fatal": True, "vars": given, "tasks": [task, after]}
    code, said = run(place, play, {"one": {}, "two": {}, "three": {}})
    asked = (place / "asked").read_text().split("\n")[:-1] if (place / "asked").exists() else []
    assert ("WENT ON" in said) == (code == 0), said
    return code, asked, said


def test_a_region_whose_copies_show_the_fence_has_handed_over(tmp_path, monkeypatch):
    code, asked, said = hand_over(tmp_path, monkeypatch, fence=FENCED)
    assert code == 0 and asked == ["fence"], said


@pytest.mark.parametrize(
    "peer", [{"reachable": False, "reason": "timeout"}, COPY | {"link": "down"}], ids=["behind-a-firewall", "link-down"]
)
def test_nothing_is_fenced_while_a_copy_is_not_seen(tmp_path, monkeypatch, peer):
    """The hosts of the other region may see this one all the same."""
    code, asked, said = hand_over(tmp_path, monkeypatch, peers=(COPY, peer))
    assert code != 0 and asked == [], said
    assert "east does not see db_g2 in west" in said and "Nothing was switched." in said


def test_a_region_whose_copies_are_late_serves_again(tmp_path, monkeypatch):
    code, asked, said = hand_over(tmp_path, monkeypatch, fence=LATE, unfence=OPEN)
    assert code != 0 and asked == ["fence", "fence", "unfence"], said
    assert "not shown within 10 s by the other region's db_g2 Nothing was switched, and east is serving again." in said


def test_a_node_that_does_not_vote_afterwards_is_named(tmp_path, monkeypatch):
    missed = [3, "{}", "holdfast region: db_g3: the fence never got there"]
    code, _asked, said = hand_over(tmp_path, monkeypatch, fence=LATE, unfence=missed)
    assert code != 0 and "serving again. holdfast region: db_g3: the fence never got there" in said


def test_a_region_that_cannot_be_opened_again_is_said_to_refuse(tmp_path, monkeypatch):
    code, asked, said = hand_over(tmp_path, monkeypatch, fence=LATE, unfence=SHUT)
    assert code != 0 and asked == ["fence", "fence", "unfence"], said
    assert "east STILL REFUSES ALL CLIENTS" in said and "only no node of the other region shows" in said
    assert "holdfast region unfence --epoch 7 --confirm east" in said and "east is serving" not in said


@pytest.mark.parametrize("answer", [[2, "", "holdfast: unrecognized arguments: --copies 10"], SHUT], ids=["old service", "refused"])
def test_a_fence_that_was_never_begun_closes_nothing(tmp_path, monkeypatch, answer):
    code, asked, said = hand_over(tmp_path, monkeypatch, fence=answer)
    assert code != 0 and asked == ["fence"], said
    assert f"{answer[2]} Nothing was switched, and east is serving." in said


def test_a_service_that_stopped_meanwhile_does_not_keep_the_region_closed(tmp_path, monkeypatch):
    code, asked, said = hand_over(tmp_path, monkeypatch, fence=NO_SERVICE, fence_by_run=FENCED)
    assert code == 0 and asked == ["fence", "fence by run"], said


@pytest.mark.parametrize(("entry", "waits"), [("fence", False), ("come_back", True)])
def test_a_busy_host_is_waited_for_only_while_no_client_waits(tmp_path, monkeypatch, entry, waits):
    """A failover cannot wait for a slow fence; during a failback the other region serves."""
    code, _asked, said = hand_over(tmp_path, monkeypatch, entry=entry, fence_seconds=0.001, fence=FENCED)
    assert (code == 0) == waits, said
