"""A partition is refused if it would cut the tunnel that carries SSH. No packet is sent."""

import subprocess

import pytest

from tests.support.own_network import own_network
from tests.support.plays import entry_point, run_play
from tests.support.role_modules import load


@pytest.mark.parametrize(
    ("interface", "found"), [("tuntap add way mode tun", True), ("link add way type veth peer name other", False)]
)
def test_a_tunnel_is_found_even_in_its_own_routing_table(interface, found):
    """Tailscale and wg-quick use such a table."""
    setup = ["address add 192.0.2.1/32 dev way", "link set way up", "route add default dev way table 52"]
    with own_network():
        for command in (interface, *setup, "rule add table 52"):
            subprocess.run(["ip", *command.split()], check=True)
        assert bool(load("drill", "drill_tunnel").tunnel("192.0.2.9 40000 192.0.2.1 22", "a1")) is found


@pytest.mark.parametrize("connection", ["", "UNKNOWN 65535 UNKNOWN 65535", "127.0.0.1 40000 127.0.0.1 22"])
def test_an_unknown_or_local_connection_is_not_refused(connection):
    assert load("drill", "drill_tunnel").tunnel(connection, "127.0.0.1") == ""


def test_a_relayed_connection_is_refused(tmp_path):
    play = {"vars": {"ansible_host": "a1"}, "tasks": [entry_point("drill", "tunnel")]}
    done = run_play(tmp_path, play, SSH_CONNECTION="127.0.0.1 40000 127.0.0.1 22")
    assert done.returncode == 2
    assert "-e fault=power" in done.stdout
