"""Which hosts are updated, and how a pending reboot is detected."""

import json
import os
import socket
import subprocess
import sys
from pathlib import Path

import pytest
from holdfast_ops.hosts.updates import upkeep_chosen

from tests.support import ROOT
from tests.support.local_servers import http_server
from tests.support.missing_programs import unavailable
from tests.support.plays import entry_point, run_play
from tests.support.role_modules import load
from tests.support.stubs import Stub

REBOOT = load("upkeep", "upkeep_reboot", "module_utils")


def todo(*packages: str, restart: str = "", begun: bool = False) -> dict:
    return {"packages": list(packages), "restart": restart, "begun": begun}


def test_only_hosts_with_pending_work_are_updated():
    hosts = {"a1": todo("libc6"), "b1": todo(), "c1": todo(restart="the kernel 6.1 is older than 6.2")}
    assert upkeep_chosen(hosts, "")["hosts"] == ["a1", "c1"]
    assert upkeep_chosen(hosts, "false")["hosts"] == ["a1"]
    assert upkeep_chosen(hosts, "true")["hosts"] == ["a1", "b1", "c1"]
    assert "b1: nothing to do" in upkeep_chosen(hosts, "")["rest"]


def test_an_interrupted_update_resumes_with_its_unfinished_hosts():
    hosts = {"a1": todo("just-out"), "b1": todo(begun=True), "c1": todo("libc6", begun=True)}
    for reboot in ("", "true"):
        assert upkeep_chosen(hosts, reboot)["hosts"] == ["b1", "c1"], (
            "unfinished hosts may be down, so a1 must not be drained"
        )
        assert upkeep_chosen(hosts, reboot)["outages"] == [["b1"]], "c1 can be judged only once b1 is back"


@pytest.mark.parametrize(
    ("files", "reason"),
    [
        ({}, ""),
        ({"run/reboot-required": "", "run/reboot-required.pkgs": "linux\ndbus\nlinux\n"}, "dbus, linux"),
        (
            {"boot/vmlinuz-6.12.9-amd64": "", "boot/vmlinuz-6.12.10-amd64": ""},
            "the kernel 6.12.9-amd64 is older than 6.12.10-amd64",
        ),
        ({"boot/vmlinuz-6.12.9-amd64": "", "boot/vmlinuz-6.1.99-amd64": ""}, ""),
    ],
    ids=["nothing", "Debian says so", "a newer kernel", "an older kernel"],
)
def test_a_newer_kernel_or_debians_flag_requires_a_reboot(tmp_path, files, reason):
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    assert REBOOT.restart(tmp_path, "6.12.9-amd64") == reason


@pytest.mark.parametrize(
    ("where", "file", "reason"),
    [
        ("host", "/usr/local/sbin/daemon", True),
        ("container", "/usr/local/sbin/daemon", False),
        ("host", "/run/daemon", False),
    ],
)
def test_an_upgraded_running_host_program_requires_a_reboot(tmp_path, where, file, reason):
    """Uses the real /proc, in namespaces that contain only this test's processes.

    The program is replaced by a rename, as in dpkg.
    """
    check = f"import upkeep_reboot, pathlib; print(upkeep_reboot.restart(pathlib.Path({str(tmp_path)!r}), '6.1'))"
    script = [Path(__file__).with_name("upgrade_program.sh"), where, file]
    (tmp_path / "proc").symlink_to("/proc")
    unshare = ["unshare", "--map-root-user", "--pid", "--fork", "--mount-proc"]
    if subprocess.run([*unshare, "true"], capture_output=True).returncode:
        unavailable("unshare cannot create namespaces for this user")
    command = [*unshare, *script, sys.executable, "-c", check]
    env = {"PATH": "/usr/bin:/bin", "PYTHONPATH": str(ROOT / "roles/upkeep/module_utils")}
    before, after = subprocess.run(
        command, cwd=tmp_path, env=env, capture_output=True, text=True, check=True
    ).stdout.splitlines()
    assert before == "" and ("daemon" in after) == reason, after


def test_only_deleted_executable_library_mappings_are_reported():
    maps = """\
7f00-7f01 r--p 00000000 08:01 17       /usr/lib/x86_64-linux-gnu/libssl.so.3 (deleted)
7f01-7f02 r-xp 00001000 08:01 17       /usr/lib/x86_64-linux-gnu/libssl.so.3 (deleted)
7f02-7f03 r-xp 00001000 08:01 18       /usr/lib/x86_64-linux-gnu/libc.so.6
7f03-7f04 r--p 00000000 08:01 19       /usr/lib/locale/locale-archive (deleted)
7f04-7f05 r-xs 00000000 00:01 20       /memfd:jit (deleted)
"""
    assert REBOOT.DELETED_CODE.findall(maps) == ["libssl.so.3"]


def test_the_edge_is_checked_without_the_hosts_proxy(tmp_path):
    edge = http_server(lambda _: '{"zone": "a"}', "application/json")
    Stub(tmp_path / "holdfast", {"region status": json.dumps({"region": "east", "serving_epoch": 1, "nodes": {}})})
    task = entry_point("upkeep", "back")
    given = {"upkeep_urls": [f"http://127.0.0.1:{edge.server_port}"], "upkeep_zone": "a", "upkeep_ready_seconds": 1}
    given["upkeep_nodes"] = []
    with edge, socket.socket() as proxy:
        proxy.bind(("127.0.0.1", 0))  # refuses connections
        environment = {"http_proxy": f"http://127.0.0.1:{proxy.getsockname()[1]}", "no_proxy": "", "NO_PROXY": ""}
        environment["PATH"] = f"{tmp_path}:{os.environ['PATH']}"
        done = run_play(tmp_path, {"vars": given, "environment": environment, "tasks": [task]})
        edge.shutdown()
    assert done.returncode == 0, done.stdout
