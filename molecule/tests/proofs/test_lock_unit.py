"""A real systemd unit is reloaded and stopped, with and without `holdfast-client lock`.

It leaves nothing behind: the units and their files are in /run on one host, and are removed afterwards.
"""

import shutil
import subprocess
import uuid

import pytest

from tests.support import ROOT
from tests.support.lab.clients import kv_client
from tests.support.lab.scripts import SCRIPTS
from tests.support.waiting import wait_on_lab

UNIT = """[Service]
WorkingDirectory={place}
Environment=HOLDFAST_URL={url} HOLDFAST_CA_FILE=ca.pem
ExecStart={wrapper} /usr/bin/python3 unit_daemon.py
ExecReload=/bin/sh -c 'kill -HUP $MAINPID'
KillMode={kill_mode}
"""


@pytest.fixture
def name():
    return f"lock-proof-{uuid.uuid4().hex}"


@pytest.fixture
def host(lab, name, tmp_path):
    """The first edge's host, with the client and its credentials in /run/NAME."""
    [its_name] = [each for each in lab.serving if lab.hosts[each]["zone"] == lab.edges[0]["zone"]]
    found = lab.host(its_name)
    shutil.copytree(ROOT / "client/src", tmp_path, dirs_exist_ok=True)
    shutil.copy(SCRIPTS / "unit_daemon.py", tmp_path)
    shutil.copy(lab.ca_file, tmp_path / "ca.pem")
    (tmp_path / "token").write_text(lab.token("write"))
    archive = subprocess.check_output(["tar", "-cC", tmp_path, "."])
    found.check_output(f"mkdir -m 700 /run/{name}")
    try:
        subprocess.run(["docker", "exec", "-i", its_name, "tar", "-xC", f"/run/{name}"], input=archive, check=True)
        yield found
    finally:
        found.run(f"systemctl stop {name}; systemctl reset-failed {name}")
        found.check_output(f"rm -rf /run/{name} /run/systemd/system/{name}.service; systemctl daemon-reload")


@pytest.mark.parametrize(("kill_mode", "workers_events"), [("control-group", ["worker SIGTERM"]), ("mixed", [])])
def test_a_unit_reloads_and_stops_as_without_the_lock(lab, host, name, kill_mode, workers_events):
    def events() -> list[str]:
        return sorted(host.check_output(f"cat {place}/events").splitlines())

    place, url = f"/run/{name}", lab.edges[0]["cp"]
    client, locked = kv_client(lab, url), f"/usr/bin/python3 -m holdfast_client lock {name} --token-file token --"
    for wrapper in ["", *[locked] * 3]:
        unit = UNIT.format(place=place, url=url, wrapper=wrapper, kill_mode=kill_mode)
        host.check_output(f"echo %s >/run/systemd/system/{name}.service", unit)
        host.check_output(f": >{place}/events && systemctl daemon-reload && systemctl start {name}")
        wait_on_lab(f"the daemon starts; see journalctl -u {name}", events)
        assert bool(client.get(name)) == bool(wrapper)
        host.check_output(f"systemctl reload {name}")
        wait_on_lab("the daemon reloads", lambda: "daemon SIGHUP" in events())
        host.check_output(f"systemctl stop {name}")
        assert events() == ["daemon SIGHUP", "daemon SIGTERM", "daemon ready", "daemon saved", *workers_events]
        assert host.check_output(f"systemctl show --value --property=ActiveState {name}") == "inactive"
        assert client.get(name) is None
