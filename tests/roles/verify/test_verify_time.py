"""The checklist's clock check passes only while a real chronyd is synchronized."""

import json
import sys
from pathlib import Path

import pytest

from tests.support.own_host import OwnHost
from tests.support.waiting import wait_for

CHECK = Path(__file__).with_name("check_clock.py")


@pytest.fixture
def chrony(tmp_path):
    """A sandbox host, and a function that starts chronyd in it. With -x, chronyd does not adjust the clock."""
    host, started = OwnHost(tmp_path), []

    def start(name, *lines):
        (host.etc / f"{name}.conf").write_text("\n".join(lines) + "\n")
        started.append(host.start("chronyd", "-x", "-d", "-u", "root", "-f", f"/etc/{name}.conf"))

    yield host, start
    for process in started:
        process.terminate()
        process.wait()
    host.close()


def test_the_check_fails_until_chrony_is_synchronized(chrony):
    host, start = chrony
    start("client", "server 127.0.0.2 port 1123 iburst", "pidfile /run/client.pid")
    wait_for("chronyd answers", lambda: host.run("chronyc", "-n", "tracking").returncode == 0)
    tracking = host.run("chronyc", "-n", "tracking")
    assert "System time     : 0.000000000 seconds" in tracking.stdout
    passed, output = json.loads(host.run(sys.executable, CHECK).stdout)
    assert not passed and "chronyc sources" in output, output

    start(
        "server",
        "local stratum 3",
        "allow",
        "port 1123",
        "bindaddress 127.0.0.2",
        "cmdport 0",
        "bindcmdaddress /",
        "pidfile /run/server.pid",
    )
    host.run("chronyc", "burst", "4/4")
    synchronised = host.run("chronyc", "waitsync", "600", "0", "0", "0.1")
    assert synchronised.returncode == 0, synchronised.stdout
    passed, output = json.loads(host.run(sys.executable, CHECK).stdout)
    assert passed and output.startswith("off by "), output
