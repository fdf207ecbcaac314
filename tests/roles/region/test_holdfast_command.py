"""The holdfast_command module finds a container that can run holdfast. A script stands in for Docker."""

import pytest

from tests.support.programs import write_program
from tests.support.role_modules import load

module = load("_common", "holdfast_command")
GONE = "echo Error response from daemon: container is not running >&2; exit 1"


@pytest.fixture
def docker(tmp_path, monkeypatch):
    def install(running, first=":"):
        """Install a fake `docker`. It runs the shell code `running` for `docker ps`, and `first` for `docker exec app_cp_1`."""
        script = f'#!/bin/sh\ncase "$*" in ps*) {running}; exit;; "exec app_cp_1"*) {first};; esac\necho "$@"\n'
        write_program(tmp_path / "docker", script)
        monkeypatch.setattr(module, "TEMPORARY", [word.replace("/opt/holdfast", "/") for word in module.TEMPORARY])
        monkeypatch.setenv("PATH", str(tmp_path), prepend=":")

    return install


@pytest.mark.parametrize(
    ("running", "first", "used"),
    [
        ("app_ap_1 app_cp_2 app_cp_1", ":", "exec app_cp_1"),
        ("app_ap_1 app_cp_2", ":", "exec app_cp_2"),
        ("app_cp_1 app_ap_2", GONE, "exec app_ap_2"),
        ("app_cp_1 app_cp_2", "exit 137", "exec app_cp_2"),
        ("edge db_g1 app_replicate", ":", "compose"),
    ],
)
def test_the_first_working_container_is_used(docker, running, first, used):
    docker(f"echo {running}", first)
    result = module.holdfast(["region", "--reason=$HOME 'x'"])
    assert result["rc"] == 0 and result["stdout"].startswith(used) and result["stdout"].endswith("region --reason=$HOME 'x'")


def test_a_stopped_backup_container_is_replaced_by_a_temporary_one(docker):
    docker("echo app_cp_1 backup_db_g11")
    assert module.holdfast(["backup"], "backup_db_g1")["program"] == [*module.TEMPORARY, "backup_db_g1"]


@pytest.mark.parametrize(("first", "code"), [("exit 6", 6), ("exit 1", 1), ("exec sleep 60", 124)])
def test_a_refusal_crash_or_timeout_is_not_retried_in_another_container(docker, first, code):
    docker("echo app_cp_1 app_cp_2", first)
    assert module.holdfast(["region"], timeout_seconds=2)["rc"] == code


def test_a_stopped_engine_is_reported_with_its_own_error(docker):
    docker("echo no socket >&2; false")
    result = module.holdfast(["region"])
    assert (result["rc"], result["stderr"]) == (125, "no socket")
