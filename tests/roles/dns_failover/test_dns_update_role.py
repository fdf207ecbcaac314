"""Role dns_failover with the rfc2136 provider, against a real BIND."""

import re
import shutil

import pytest

from tests.support import ROOT
from tests.support.named import EAST, MOVER, OTHER, WEST, Named
from tests.support.plays import run_play

INVENTORY = {
    "dns_failover_provider": "rfc2136",
    "dns_failover_domain": "kv.example",
    "dns_failover_regions": {
        "east": [
            {"zone": "a", "address": "192.0.2.11", "address6": "2001:db8::11"},
            {"zone": "b", "address": "192.0.2.12"},
        ],
        "west": [{"zone": "c", "address": "198.51.100.11"}],
    },
    "dns_failover_initial_region": "east",
    "dns_failover_bind_address": "127.0.0.1",
    "dns_failover_name_servers": [{"name": "ns1.example", "address": "127.0.0.1"}],
    "dns_failover_ca_file": "/dev/null",
    "dns_failover_update_server": "127.0.0.1",
    "dns_failover_update_zone": "example",
    "dns_failover_update_key_name": "mover",
    "dns_failover_update_key_secret": MOVER,
}


class Play:
    """Runs the role's tasks on two hosts against the given server."""

    def __init__(self, server: Named) -> None:
        self.server, self.place = server, server.place
        role = self.place / "roles/dns_failover"
        shutil.copytree(ROOT / "roles/dns_failover", role)
        for module in ("exchange", "update"):  # avoid port 53, where this machine may run a name server
            path = role / f"library/dns_failover_{module}.py"
            text, count = re.subn(r'(?<="default": )53\b', str(server.port), path.read_text())
            assert count
            path.write_text(text)
        (role / "tasks/rfc2136_install.yml").write_text("[]\n")

    def run(self, entry_point: str, *arguments: str, **variables) -> tuple[int, str]:
        play = {
            "any_errors_fatal": True,
            "tasks": [{"ansible.builtin.import_role": {"name": "dns_failover", "tasks_from": entry_point}}],
        }
        done = run_play(self.place, play, *arguments, hosts={"one": {}, "two": {}}, variables=INVENTORY | variables)
        return done.returncode, " ".join((done.stdout + done.stderr).split())


@pytest.fixture
def blank(tmp_path):
    with Named(tmp_path) as server:
        yield server


def test_the_role_creates_and_moves_records_without_logging_the_secret(blank):
    play = Play(blank)
    code, output = play.run("main", "-vvv", "--diff")
    assert code == 0 and MOVER not in output and blank.records() == EAST, output
    code, output = play.run("main", dns_failover_left_out=["a"])
    assert code == 0 and blank.records()["cp"] == ["192.0.2.12"], output
    assert play.run("main")[0] == 0
    west = {"dns_failover_region": "west", "dns_failover_epoch": 2}
    code, output = play.run("check_point", **west)
    assert code == 0 and blank.records() == EAST, output
    code, output = play.run("point", **west)
    assert code == 0 and blank.records() == WEST, output
    for entry_point in ("verify", "observe"):
        assert play.run(entry_point)[0] == 0
    for entry_point in ("check_point", "point"):
        code, output = play.run(entry_point, **west | {"dns_failover_region": "east"})
        assert code != 0 and "-e dns_failover_epoch=3." in output and blank.records() == WEST, output
    code, output = play.run("point", "-vvv", **west | {"dns_failover_epoch": 3}, dns_failover_update_key_secret=OTHER)
    assert code != 0 and "is not the secret that" in output and OTHER not in output and blank.records() == WEST, output


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("dns_failover_update_server", ""),
        ("dns_failover_update_zone", "xample"),
        ("dns_failover_update_key_name", ""),
        ("dns_failover_update_key_secret", "not base64, and much too long for a password"),
        ("dns_failover_update_key_secret", "c2hvcnQ="),
        ("dns_failover_left_out", ["z"]),
        ("dns_failover_left_out", ["c"]),
    ],
)
def test_preflight_names_the_invalid_variable(tmp_path, name, value):
    server = Named(tmp_path)
    code, output = Play(server).run("preflight", **{name: value})
    assert code != 0 and name in output and (not value or "secret" not in name or value not in output), output


def test_preflight_accepts_valid_settings(tmp_path):
    code, output = Play(Named(tmp_path)).run("preflight")
    assert code == 0, output
