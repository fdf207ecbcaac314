"""The checklist detects a Docker daemon that was upgraded but not restarted. Nothing restarts it automatically."""

import shutil
import subprocess

from tests.support.role_modules import load

MODULE = load("verify", "verify_host")


def test_a_program_that_was_replaced_while_it_runs_is_noticed(tmp_path, monkeypatch):
    program, update = tmp_path / "dockerd", tmp_path / "dockerd.dpkg-new"
    for path in (program, update):
        shutil.copy(shutil.which("sleep"), path)
    host = MODULE.Host.__new__(MODULE.Host)
    monkeypatch.setattr(MODULE, "ENGINE_PID", tmp_path / "docker.pid")
    assert host.engine_current()[0] is None
    with subprocess.Popen([program, "infinity"]) as engine:
        try:
            (tmp_path / "docker.pid").write_text(str(engine.pid))
            assert host.engine_current() == (True, f"{program} is the installed version")
            update.rename(program)  # as dpkg does
            passed, output = host.engine_current()
            assert passed is False and "systemctl restart docker" in output
        finally:
            engine.kill()
