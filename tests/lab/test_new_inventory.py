"""The generator of an inventory of one file: it asks, and refuses with cause and cure what could not work."""

import io
import sys

import pytest
import yaml
from lab_lib import new_inventory
from lab_lib.report import Problem
from test_one_file import OPTIONS, STANDBY, ZONES, arguments

A, B, C = ZONES


@pytest.mark.parametrize(
    ("hosts", "given", "said"),
    [
        ([A, B, "a1.example.net,192.0.2.13,east,c"], {}, "2 hosts have the name a1.example.net"),
        ([A, B, "c1.example.net,192.0.2.11,east,c"], {}, "2 hosts have the address 192.0.2.11"),
        ([A, B, "c1.example.net,192.0.2.13,east,b"], {}, "2 hosts have the zone b"),
        ([A, B, "c1.example.net,192.0.2.300,east,c"], {}, "'192.0.2.300' of c1.example.net is no IPv4 address"),
        ([A, B, "c1.example.net,127.0.0.1,east,c"], {}, "127.0.0.1 of c1.example.net is reached by no other host"),
        ([A, B, ",,east,c"], {}, "zone c has no host"),
        ([A, B, "c1.example.net,192.0.2.13,east"], {}, "is no host"),
        ([A, B, "C1,192.0.2.13,east,c"], {}, "'C1' is no name of a host"),
        ([A, B, "c1.example.net,192.0.2.13,far-east,c"], {}, "'far-east' is no name of a region"),
        (["ops1.example.net,192.0.2.20"], {}, "no host has a zone"),
        ([A, B, C, "ops1,192.0.2.20", "ops2,192.0.2.21"], {}, "two hosts are for operations alone"),
        ([A, "d1,192.0.2.21,west,d", "g1,192.0.2.31,north,g"], {}, "there are 3 regions: east, west, north"),
        ([A, B, C, "d1,192.0.2.14,east,d"], {}, "east has 4 zones"),
        ([A, *STANDBY], {}, "west has more zones than east"),
        (ZONES, {"admins": "10.0.0.0/99"}, "'10.0.0.0/99' is no network"),
        (ZONES, {"admins": "any"}, "'any' is no network"),
        (ZONES, {"clients": "10.0.0.0/8,everybody"}, "'everybody' is no network"),
        (ZONES, {"user": "the admin"}, "'the admin' is no name of a user"),
        (ZONES, {"key": "~/.ssh/id_ed25519.pub"}, "is no private SSH key"),
        (ZONES, {"domain": "KV.example.net"}, "'KV.example.net' is no domain"),
        (ZONES, {"backups": "sftp:backup:hunter2@192.0.2.9:/x"}, "'sftp:backup:***@192.0.2.9:/x' is no place for backups"),
        (ZONES, {"domain": ""}, "--domain is missing"),
        ([], {}, "--host is missing"),
    ],
)
def test_what_could_not_work_is_refused(tmp_path, monkeypatch, hosts, given, said):
    monkeypatch.setattr(sys, "stdin", io.StringIO())
    with pytest.raises(Problem) as refused:
        new_inventory.main(arguments(tmp_path / "mine", hosts, **given), "init")
    assert said in refused.value.cause and refused.value.cure
    assert not (tmp_path / "mine").exists()


def test_what_is_there_is_kept(tmp_path):
    (tmp_path / "hosts.yml").write_text("mine")
    for more in ([], ["--example"]):
        with pytest.raises(Problem, match="is there already"):
            new_inventory.main([*arguments(tmp_path, ZONES), *more], "init")
    assert (tmp_path / "hosts.yml").read_text() == "mine"


def test_a_terminal_is_asked_for_what_is_missing_until_it_can_be_used(tmp_path, capsys, monkeypatch):
    answers = iter([A, "b1", B, C, "", "10.0.0.0/99", "203.0.113.0/24"])
    asked: list[str] = []
    monkeypatch.setattr(sys.stdin, "isatty", lambda: True, raising=False)
    monkeypatch.setattr("builtins.input", lambda question: asked.append(question) or next(answers))
    assert new_inventory.main(arguments(tmp_path / "mine", [], admins=""), "init") == 0
    assert [question.split()[0] for question in asked] == ["Host"] * 5 + ["Networks"] * 2
    assert "'10.0.0.0/99' is no network" in capsys.readouterr().out
    assert new_inventory.main(arguments(tmp_path / "same", ZONES), "init") == 0
    assert (tmp_path / "mine/hosts.yml").read_text() == (tmp_path / "same/hosts.yml").read_text()


def test_text_stays_text(tmp_path):
    """YAML would take such zones for a number and for no."""
    hosts = ["a1.example.net,192.0.2.11,east,1", "b1.example.net,192.0.2.12,east,no", "c1.example.net,192.0.2.13,east,1e3"]
    assert new_inventory.main(arguments(tmp_path / "mine", hosts), "init") == 0
    held = yaml.safe_load((tmp_path / "mine/hosts.yml").read_text())
    assert [host["zone"] for host in held["all"]["vars"]["given_groups"]["zones"]["children"]["region_east"]["hosts"].values()] == [
        "1",
        "no",
        "1e3",
    ]


@pytest.mark.parametrize(
    ("backups", "keys"),
    [("s3:https://s3.example.net/b", {"s3_key_id", "s3_secret_key"}), ("sftp:b@192.0.2.9:/b", {"ssh_key", "host_keys"})],
)
def test_a_place_elsewhere_needs_keys(tmp_path, backups, keys):
    assert new_inventory.main(arguments(tmp_path / "mine", ZONES, **(OPTIONS | {"backups": backups})), "init") == 0
    held = yaml.safe_load((tmp_path / "mine/hosts.yml").read_text())["all"]["vars"]
    assert held["backup_repository"] == backups and held["backup_access"].keys() == keys
