"""However bin/test is stopped, the servers that its tests have started end with it."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support import ROOT
from tests.support.waiting import wait_for

RUNNER = ROOT / "tests/cli/samples/run_with_servers.py"


def runs(pid: int) -> bool:
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGHUP])
def test_a_stopped_run_ends_its_servers_but_not_docker(tmp_path, number):
    env = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
    with subprocess.Popen([sys.executable, RUNNER], cwd=tmp_path, env=env, start_new_session=True) as run:
        wait_for("the servers are recorded", (tmp_path / "recorded").exists)
        server, docker = (int((tmp_path / f"{name}.pid").read_text()) for name in ("server", "dockerd"))
        os.killpg(run.pid, number)
    try:
        wait_for("the server has ended", lambda: not runs(server))
        assert runs(docker)
    finally:
        os.kill(docker, signal.SIGKILL)
