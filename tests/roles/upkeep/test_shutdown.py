"""The boot and shutdown units on a host with a VPN, a data disk and an impatient provider."""

import os
import subprocess

import pytest

from tests.support import ROOT
from tests.support.plays import entry_point, run_play
from tests.support.programs import succeeded
from tests.support.role_modules import copy_role
from tests.support.role_rendering import render
from tests.support.stubs import Stub


def drain_settings(name, **variables):
    lines = render("upkeep", "holdfast-drain.service", **variables).splitlines()
    return [word for line in lines if line.startswith(f"{name}=") for word in line.partition("=")[2].split()]


def test_the_drain_stops_before_the_hosts_services():
    assert "multi-user.target" in drain_settings("After")


@pytest.mark.parametrize(
    ("target", "wanted", "waited"), [("poweroff", 90, 20), ("poweroff", 10, 10), ("reboot", 90, 90)]
)
def test_only_a_power_off_shortens_the_drain(tmp_path, target, wanted, waited):
    jobs = f"7 {target}.target        start waiting\n8 holdfast-drain.service stop  running"
    Stub(tmp_path / "systemctl", {"is-system-running": "stopping", "list-jobs *": jobs})
    Stub(tmp_path / "docker", {"ps *": "1f", "update *": "", "inspect *": "/edge", "stop *": ""})
    sleep = Stub(tmp_path / "sleep", {"*": ""})
    command = [
        "sh",
        ROOT / "roles/upkeep/files/holdfast-drain",
        *drain_settings("ExecStop", upkeep_names_seconds=wanted)[1:],
    ]
    subprocess.run(command, env={"PATH": f"{tmp_path}:{os.environ['PATH']}"}, check=True)
    assert sleep.called() == [str(waited)]


@pytest.mark.long
def test_the_audit_log_and_the_repair_follow_dockers_data_root(tmp_path):
    Stub(tmp_path / "bin/docker", {"info *": "/data/docker"})
    for checker in ("rsyslogd", "logrotate"):
        Stub(tmp_path / "bin" / checker, {"*": ""})
    (tmp_path / "etc/logrotate.d").mkdir(parents=True)
    for role in ("logs", "upkeep"):
        copy_role(tmp_path, role, skip=("host_units",), moved=("/etc/", "/usr/local/", "/var/log/"))
    play = {"tasks": [entry_point("logs", "configure"), entry_point("upkeep", "boot")]}
    succeeded(run_play(tmp_path, play, PATH=f"{tmp_path}/bin:{os.environ['PATH']}"))
    assert 'file="/data/docker/containers/' in (tmp_path / "etc/holdfast/logs/rsyslog.conf").read_text()
    assert 'repair-logs "/data/docker"' in (tmp_path / "etc/systemd/system/holdfast-boot.service").read_text()
