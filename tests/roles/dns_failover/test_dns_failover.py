"""Switching the DNS records is atomic: all changes are served, or none.

gdnsd is a stub here; Molecule tests the real one.
"""

import fcntl
import json
import os
import threading
from pathlib import Path

import pytest

from tests.support.programs import write_program
from tests.support.role_modules import load

MODULE = load("dns_failover", "dns_failover_serve")

CHECK = '#!/bin/sh\n! grep -rq BAD "$2"\n'
CONTROL = '#!/bin/sh\nfor last; do :; done; echo "$last" >> "$CALLED"; ! [ -e "$CALLED.fails" ]\n'


class Server:
    """A name server's files, and the commands the module calls."""

    def __init__(self, root: Path) -> None:
        self.gdnsd, self.state_directory, self.called = root / "gdnsd", root / "held", root / "called"
        for directory in (self.gdnsd / "zones", self.state_directory, root / "bin"):
            directory.mkdir(parents=True)
        for name, text in (("gdnsd", CHECK), ("gdnsdctl", CONTROL), ("systemctl", CONTROL)):
            write_program(root / "bin" / name, text)
        self.zone = self.gdnsd / "zones/kv.example"
        self.unit = "active"

    def serve(
        self,
        region="east",
        epoch=1,
        moves=False,
        config="edges\n",
        zone="@region@ @epoch@\n",
        check_mode=False,
        known=("", -1),
    ):
        given = {
            "domain": "kv.example",
            "config": config,
            "zone": zone,
            "region": region,
            "epoch": epoch,
            "moves": moves,
        }
        given |= {"known_region": known[0], "known_epoch": known[1]}
        return MODULE.serve(given, check_mode, lambda: self.unit)

    def state(self) -> tuple[str, dict]:
        return self.zone.read_text(), json.loads((self.state_directory / "state.json").read_text())

    def calls(self) -> list[str]:
        return self.called.read_text().split() if self.called.exists() else []

    def left_over(self) -> list[str]:
        return [
            path.name for place in (self.gdnsd, self.gdnsd / "zones", self.state_directory) for path in place.glob(".*")
        ]


@pytest.fixture
def server(tmp_path, monkeypatch):
    made = Server(tmp_path)
    monkeypatch.setenv("PATH", f"{tmp_path}/bin:{os.environ['PATH']}")
    monkeypatch.setenv("CALLED", str(made.called))
    monkeypatch.setattr(MODULE, "GDNSD", made.gdnsd)
    monkeypatch.setattr(MODULE, "HELD", made.state_directory)
    made.serve()
    made.called.unlink()
    return made


EAST = ("east 1\n", {"region": "east", "epoch": 1})
WEST = ("west 2\n", {"region": "west", "epoch": 2})


def test_second_run_changes_nothing_and_keeps_the_region(server):
    assert server.state() == EAST
    assert not server.serve()["changed"]
    server.serve("west", 2, moves=True)
    assert not server.serve("east", 9)["changed"], "the initial region applies only to the first run"
    assert server.state() == WEST
    assert server.calls() == ["reload-zones"]


def test_a_switchover_enables_health_based_dns_until_the_next_move_even_across_a_deployment(server):
    zone = "cp 3/1 DYNA multifo!@region@_cp"
    given = {
        "domain": "kv.example",
        "config": "",
        "zone": zone,
        "region": "",
        "epoch": 0,
        "moves": False,
        "known_region": "",
    }
    MODULE.serve(given | {"switchover": True}, False, lambda: "active")
    server.serve(zone=zone)
    assert server.zone.read_text() == "cp 1/1 DYNA metafo!east_cp"
    server.serve("west", 2, moves=True, zone=zone)
    assert server.state() == ("cp 3/1 DYNA multifo!west_cp", WEST[1])


def test_a_config_change_replaces_gdnsd_and_a_region_change_only_reloads_zones(server):
    server.serve(config="more edges\n")
    server.serve("west", 2, moves=True, config="more edges\n")
    assert server.calls() == ["replace", "reload-zones"]


@pytest.mark.parametrize(("region", "epoch"), [("east", 1), ("west", 1), ("east", 2)])
def test_a_used_or_lower_epoch_is_refused(server, region, epoch):
    server.serve("west", 2, moves=True)
    with pytest.raises(MODULE.Refused, match=r"dns_failover_epoch 3 or higher"):
        server.serve(region, epoch, moves=True)
    assert server.state() == WEST
    assert not server.serve("west", 2, moves=True)["changed"], "repeating a move changes nothing"
    assert server.serve("east", 3, moves=True)["changed"]


def test_check_mode_shows_the_diff_and_changes_nothing(server):
    shown = server.serve("west", 2, moves=True, check_mode=True)
    assert shown["changed"]
    assert [d["after"] for d in shown["diff"]] == ['{"region": "west", "epoch": 2}\n', "west 2\n"]
    assert (server.state(), server.calls(), server.left_over()) == (EAST, [], [])


def test_a_zone_that_fails_validation_is_not_installed(server):
    with pytest.raises(MODULE.Refused, match=r"nothing was changed"):
        server.serve("west", 2, moves=True, zone="BAD @region@\n")
    assert (server.state(), server.calls(), server.left_over()) == (EAST, [], [])


def test_a_failed_reload_is_rolled_back(server):
    (failing := Path(f"{server.called}.fails")).touch()
    with pytest.raises(MODULE.Refused, match=r"rolled back"):
        server.serve("west", 2, moves=True)
    assert (server.state(), server.left_over()) == (EAST, [])
    assert server.calls() == ["reload-zones", "reload-zones"], "the old zone must be reloaded"
    failing.unlink()
    server.serve("west", 2, moves=True)
    assert server.state() == WEST


def test_a_full_disk_changes_nothing(server, monkeypatch):
    real = os.fsync

    def full(number):
        if ".kv.example.new" in os.readlink(f"/proc/self/fd/{number}"):
            raise OSError(28, "No space left on device")
        real(number)

    monkeypatch.setattr(os, "fsync", full)
    with pytest.raises(OSError, match=r"No space"):
        server.serve("west", 2, moves=True)
    assert (server.state(), server.calls(), server.left_over()) == (EAST, [], [])


def test_a_stopped_server_refuses_a_move_but_accepts_configuration(server):
    server.unit = "inactive"
    with pytest.raises(MODULE.Refused, match=r"systemctl start gdnsd"):
        server.serve("west", 2, moves=True)
    assert server.state() == EAST
    assert server.serve(config="more edges\n")["changed"]
    assert server.calls() == []


@pytest.mark.parametrize("cut_off_at", ["_beside_state", "reload"])
def test_the_next_run_completes_an_interrupted_move(server, monkeypatch, cut_off_at):
    """Simulates a crash after the first file is replaced, or between the last file and the reload."""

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
    assert server.state() == WEST, "the interrupted move must be completed, not rolled back"
    assert len(server.calls()) == 1
    assert not server.serve()["changed"]


def test_a_corrupt_state_file_is_reported(server):
    (server.state_directory / "state.json").write_text("{")
    with pytest.raises(MODULE.Refused, match=r"state\.json is damaged"):
        server.serve()


def test_a_server_without_state_refuses_a_move(server):
    (server.state_directory / "state.json").unlink()
    with pytest.raises(MODULE.Refused, match=r"playbooks/names\.yml"):
        server.serve("west", 2, moves=True)


def test_a_stale_server_adopts_its_peers_newer_epoch(server):
    shown = server.serve(known=("west", 2), check_mode=True)
    assert shown["changed"] and shown["region"] == "west"
    assert (server.state(), server.calls()) == (EAST, [])
    assert server.serve(known=("west", 2))["changed"]
    assert (server.state(), server.calls()) == (WEST, ["reload-zones"])
    assert not server.serve(known=("west", 2))["changed"]
    assert not server.serve(known=("east", 1))["changed"], "a stale peer's state must be ignored"
    assert server.state() == WEST


def test_a_server_blocked_by_the_startup_check_can_be_moved_and_then_starts(server):
    server.unit = "activating"
    assert server.serve("west", 2, moves=True)["changed"]
    assert (server.state(), server.calls()) == (WEST, ["gdnsd"])
    Path(f"{server.called}.fails").touch()
    with pytest.raises(MODULE.Refused, match=r"rolled back"):
        server.serve("east", 3, moves=True)
    assert (server.state(), server.left_over()) == (WEST, [])


def test_a_stopped_stale_server_is_updated_without_a_reload(server):
    server.unit = "inactive"
    assert server.serve(known=("west", 2))["changed"]
    assert (server.state(), server.calls()) == (WEST, [])


@pytest.mark.parametrize(("known", "expected"), [(("west", 2), WEST), (("", -1), EAST)])
def test_a_new_server_starts_from_its_peers_state(server, known, expected):
    (server.state_directory / "state.json").unlink()
    server.serve("east", 1, known=known)
    assert server.state() == expected


def test_two_regions_with_the_same_epoch_need_an_operator(server):
    with pytest.raises(MODULE.Refused, match=r"Find out which region is active"):
        server.serve(known=("west", 1))
    assert (server.state(), server.calls(), server.left_over()) == (EAST, [], [])
    # Apply the suggested fix: edit the state on the wrong server, then rerun for that server alone.
    (server.state_directory / "state.json").write_text('{"region": "west", "epoch": 1}')
    assert server.serve()["changed"]
    assert server.state() == ("west 1\n", {"region": "west", "epoch": 1})


def test_a_move_ignores_the_peers_state(server):
    with pytest.raises(MODULE.Refused, match=r"Epoch 1 is taken"):
        server.serve("west", 1, moves=True, known=("west", 2))
    assert server.state() == EAST


def test_the_lock_serializes_concurrent_runs(server):
    entered = threading.Event()

    def second():
        with MODULE.alone(server.state_directory):
            entered.set()

    with MODULE.alone(server.state_directory):
        thread = threading.Thread(target=second)
        thread.start()
        assert not entered.wait(0.3)
        with (server.state_directory / ".lock").open("w") as lock, pytest.raises(BlockingIOError):
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    assert entered.wait(60)
    thread.join()


def test_a_move_spreads_no_pending_edit(server):
    config = " east_cp => 1\n west_cp => 2\n"
    server.serve(config=config)
    moved = server.serve("west", 2, moves=True, config=f"{config} edited", zone="edited @region@\n")
    assert (server.state(), (server.gdnsd / "config").read_text(), moved["kept"]) == (WEST, config, True)
