"""The holdfast_command module finds a container that can run holdfast. A stub stands in for Docker."""

import pytest

from tests.support.containers import LIST_RUNNING
from tests.support.role_modules import load
from tests.support.stubs import Exec, Reply, Stub

module = load("_common", "holdfast_command")
GONE = Reply(stderr="Error response from daemon: container is not running", code=1)


@pytest.fixture
def docker(tmp_path, monkeypatch):
    def install(running, first=None):
        """Answer `docker ps` with `running`, and `docker exec app_cp_1` with `first`. Others echo their arguments."""
        echo = dict.fromkeys(["exec * holdfast *", "compose run *"], lambda call: call.line)
        Stub(tmp_path / "docker", {LIST_RUNNING: running, "exec app_cp_1 *": lambda _: first} | echo)
        monkeypatch.setattr(module, "TEMPORARY", [word.replace("/opt/holdfast", "/") for word in module.TEMPORARY])
        monkeypatch.setenv("PATH", str(tmp_path), prepend=":")

    return install


@pytest.mark.parametrize(
    ("running", "first", "used"),
    [
        ("app_ap_1 app_cp_2 app_cp_1", None, "exec app_cp_1"),
        ("app_ap_1 app_cp_2", None, "exec app_cp_2"),
        ("app_cp_1 app_ap_2", GONE, "exec app_ap_2"),
        ("app_cp_1 app_cp_2", Reply(code=137), "exec app_cp_2"),
        ("edge db_g1 app_replicate", None, "compose"),
    ],
)
def test_the_first_working_container_is_used(docker, running, first, used):
    docker(running, first)
    result = module.holdfast(["region", "--reason=$HOME 'x'"])
    assert (
        result["rc"] == 0
        and result["stdout"].startswith(used)
        and result["stdout"].endswith("region --reason=$HOME 'x'")
    )


def test_a_stopped_backup_container_is_replaced_by_a_temporary_one(docker):
    docker("app_cp_1 backup_db_g11")
    assert module.holdfast(["backup"], "backup_db_g1")["program"] == [*module.TEMPORARY, "backup_db_g1"]


@pytest.mark.parametrize(("first", "code"), [(Reply(code=6), 6), (Reply(code=1), 1), (Exec(["sleep", 60]), 124)])
def test_a_refusal_crash_or_timeout_is_not_retried_in_another_container(docker, first, code):
    docker("app_cp_1 app_cp_2", first)
    assert module.holdfast(["region"], timeout_seconds=2)["rc"] == code


def test_a_stopped_engine_is_reported_with_its_own_error(docker):
    docker(Reply(stderr="no socket", code=1))
    result = module.holdfast(["region"])
    assert (result["rc"], result["stderr"]) == (125, "no socket")
