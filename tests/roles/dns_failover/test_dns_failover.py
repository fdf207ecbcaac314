"""Moving the public names is one step: all of it is served, or what was before. Against a stand-in; molecule has the real gdnsd."""

import fcntl
import json
import os
import threading
from pathlib import Path

import pytest
from programs import write_program
from role_modules import load

MODULE = load("dns_failover", "dns_failover_serve")

CHECK = '#!/bin/sh\n! grep -rq BAD "$2"\n'
CONTROL = '#!/bin/sh\nfor last; do :; done; echo "$last" >> "$CALLED"; ! [ -e "$CALLED.fails" ]\n'


class Server:
    """A name server's files, and the commands the module calls."""

    def __init__(self, root: Path) -> None:
        self.gdnsd, self.held, self.called = root / "gdnsd", root / "held", root / "called"
        for directory in (self.gdnsd / "zones", self.held, root / "bin"):
            directory.mkdir(parents=True)
        for name, text in (("gdnsd", CHECK), ("gdnsdctl", CONTROL), ("systemctl", CONTROL)):
            write_program(root / "bin" / name, text)
        self.zone = self.gdnsd / "zones/kv.example"
        self.unit = "active"

    def serve(self, region="east", epoch=1, moves=False, config="edges\n", zone="@region@ @epoch@\n", check_mode=False, known=("", -1)):
        given = {"domain": "kv.example", "config": config, "zone": zone, "region": region, "epoch": epoch, "moves": moves}
        given |= {"known_region": known[0], "known_epoch": known[1]}
        return MODULE.serve(given, check_mode, lambda: self.unit)

    def state(self) -> tuple[str, dict]:
        return self.zone.read_text(), json.loads((self.held / "state.json").read_text())

    def calls(self) -> list[str]:
        return self.called.read_text().split() if self.called.exists() else []

    def left_over(self) -> list[str]:
        return [path.name for place in (self.gdnsd, self.gdnsd / "zones", self.held) for path in place.glob(".*")]


@pytest.fixture
def server(tmp_path, monkeypatch):
    made = Server(tmp_path)
    monkeypatch.setenv("PATH", f"{tmp_path}/bin:{os.environ['PATH']}")
    monkeypatch.setenv("CALLED", str(made.called))
    monkeypatch.setattr(MODULE, "GDNSD", made.gdnsd)
    monkeypatch.setattr(MODULE, "HELD", made.held)
    made.serve()
    made.called.unlink()
    return made


EAST = ("east 1\n", {"region": "east", "epoch": 1})
WEST = ("west 2\n", {"region": "west", "epoch": 2})


def test_second_run_changes_nothing_and_keeps_the_region(server):
    assert server.state() == EAST
    assert not server.serve()["changed"]
    server.serve("west", 2, moves=True)
    assert not server.serve("east", 9)["changed"], "what main says of the region counts only once"
    assert server.state() == WEST
    assert server.calls() == ["reload-zones"]


def test_dns_follows_health_from_a_switchover_until_the_next_move_even_across_a_deployment(server):
    zone = "cp 3/1 DYNA multifo!@region@_cp"
    given = {"domain": "kv.example", "config": "", "zone": zone, "region": "", "epoch": 0, "moves": False, "known_region": ""}
    MODULE.serve(given | {"switchover": True}, False, lambda: "active")
    server.serve(zone=zone)
    assert server.zone.read_text() == "cp 1/1 DYNA metafo!east_cp"
    server.serve("west", 2, moves=True, zone=zone)
    assert server.state() == ("cp 3/1 DYNA multifo!west_cp", WEST[1])


def test_new_configuration_is_taken_over_and_new_region_only_loaded(server):
    server.serve(config="more edges\n")
    server.serve("west", 2, moves=True, config="more edges\n")
    assert server.calls() == ["replace", "reload-zones"]


@pytest.mark.parametrize(("region", "epoch"), [("east", 1), ("west", 1), ("east", 2)])
def test_an_epoch_that_is_taken_or_passed_is_refused(server, region, epoch):
    server.serve("west", 2, moves=True)
    with pytest.raises(MODULE.Refused, match=r"dns_failover_epoch 3 or higher"):
        server.serve(region, epoch, moves=True)
    assert server.state() == WEST
    assert not server.serve("west", 2, moves=True)["changed"], "the same move again is none"
    assert server.serve("east", 3, moves=True)["changed"]


def test_check_mode_shows_and_changes_nothing(server):
    shown = server.serve("west", 2, moves=True, check_mode=True)
    assert shown["changed"]
    assert [d["after"] for d in shown["diff"]] == ['{"region": "west", "epoch": 2}\n', "west 2\n"]
    assert (server.state(), server.calls(), server.left_over()) == (EAST, [], [])


def test_what_gdnsd_does_not_accept_does_not_land(server):
    with pytest.raises(MODULE.Refused, match=r"nothing was changed"):
        server.serve("west", 2, moves=True, zone="BAD @region@\n")
    assert (server.state(), server.calls(), server.left_over()) == (EAST, [], [])


def test_what_gdnsd_does_not_take_over_is_put_back(server):
    (failing := Path(f"{server.called}.fails")).touch()
    with pytest.raises(MODULE.Refused, match=r"rolled back"):
        server.serve("west", 2, moves=True)
    assert (server.state(), server.left_over()) == (EAST, [])
    assert server.calls() == ["reload-zones", "reload-zones"], "the old zone is loaded again"
    failing.unlink()
    server.serve("west", 2, moves=True)
    assert server.state() == WEST


def test_a_full_disk_leaves_everything(server, monkeypatch):
    real = os.fsync

    def full(number):
        if ".kv.example.new" in os.readlink(f"/proc/self/fd/{number}"):
            raise OSError(28, "No space left on device")
        real(number)

    monkeypatch.setattr(os, "fsync", full)
    with pytest.raises(OSError, match=r"No space"):
        server.serve("west", 2, moves=True)
    assert (server.state(), server.calls(), server.left_over()) == (EAST, [], [])


def test_a_server_that_is_down_is_not_moved_but_made_ready(server):
    server.unit = "inactive"
    with pytest.raises(MODULE.Refused, match=r"systemctl start gdnsd"):
        server.serve("west", 2, moves=True)
    assert server.state() == EAST
    assert server.serve(config="more edges\n")["changed"]
    assert server.calls() == []


@pytest.mark.parametrize("cut_off_at", ["_beside_state", "reload"])
def test_a_run_that_was_cut_off_is_made_good(server, monkeypatch, cut_off_at):
    """The machine dies after the first file, or after the last and before the reload."""

    class Death(BaseException):
        pass

    replace, done = os.replace, []

    def dying(source, target):
        replace(source, target)
        done.append(target)
        if cut_off_at == "_beside_state" or len(done) == 2:
            raise Death

    with monkeypatch.context() as patched:
        patched.setattr(os, "replace", dying)
        with pytest.raises(Death):
            server.serve("west", 2, moves=True)
    assert server.calls() == []
    assert server.serve()["changed"]
    assert server.state() == WEST, "what an operator had begun is finished, not undone"
    assert len(server.calls()) == 1
    assert not server.serve()["changed"]


def test_a_damaged_state_is_named(server):
    (server.held / "state.json").write_text("{")
    with pytest.raises(MODULE.Refused, match=r"state\.json is damaged"):
        server.serve()


def test_a_server_that_holds_nothing_is_not_moved(server):
    (server.held / "state.json").unlink()
    with pytest.raises(MODULE.Refused, match=r"playbooks/names\.yml"):
        server.serve("west", 2, moves=True)


def test_a_server_that_is_behind_takes_over_what_another_one_knows(server):
    shown = server.serve(known=("west", 2), check_mode=True)
    assert shown["changed"] and shown["region"] == "west"
    assert (server.state(), server.calls()) == (EAST, [])
    assert server.serve(known=("west", 2))["changed"]
    assert (server.state(), server.calls()) == (WEST, ["reload-zones"])
    assert not server.serve(known=("west", 2))["changed"]
    assert not server.serve(known=("east", 1))["changed"], "nothing is taken over from one that is behind"
    assert server.state() == WEST


def test_a_server_that_waits_at_its_gate_is_moved_and_starts(server):
    server.unit = "activating"
    assert server.serve("west", 2, moves=True)["changed"]
    assert (server.state(), server.calls()) == (WEST, ["gdnsd"])
    Path(f"{server.called}.fails").touch()
    with pytest.raises(MODULE.Refused, match=r"rolled back"):
        server.serve("east", 3, moves=True)
    assert (server.state(), server.left_over()) == (WEST, [])


def test_a_server_that_is_down_and_behind_is_right_when_it_starts(server):
    server.unit = "inactive"
    assert server.serve(known=("west", 2))["changed"]
    assert (server.state(), server.calls()) == (WEST, [])


@pytest.mark.parametrize(("known", "expected"), [(("west", 2), WEST), (("", -1), EAST)])
def test_a_new_server_begins_with_what_another_one_knows(server, known, expected):
    (server.held / "state.json").unlink()
    server.serve("east", 1, known=known)
    assert server.state() == expected


def test_two_regions_under_one_epoch_are_left_to_an_operator(server):
    with pytest.raises(MODULE.Refused, match=r"Find out which region is active"):
        server.serve(known=("west", 1))
    assert (server.state(), server.calls(), server.left_over()) == (EAST, [], [])
    # The cure of that message: written by hand on the one that is wrong, then run for it alone.
    (server.held / "state.json").write_text('{"region": "west", "epoch": 1}')
    assert server.serve()["changed"]
    assert server.state() == ("west 1\n", {"region": "west", "epoch": 1})


def test_what_another_one_knows_counts_for_no_move(server):
    with pytest.raises(MODULE.Refused, match=r"Epoch 1 is taken"):
        server.serve("west", 1, moves=True, known=("west", 2))
    assert server.state() == EAST


def test_one_at_a_time(server):
    entered = threading.Event()

    def second():
        with MODULE.alone(server.held):
            entered.set()

    with MODULE.alone(server.held):
        thread = threading.Thread(target=second)
        thread.start()
        assert not entered.wait(0.3)
        with (server.held / ".lock").open("w") as lock, pytest.raises(BlockingIOError):
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    assert entered.wait(60)
    thread.join()
