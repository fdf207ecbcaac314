"""The `holdfast` wrapper on a host picks a suitable container and passes it host facts.

A fake `docker` echoes its arguments.
"""

import os
import subprocess

import pytest

from tests.support import ROOT
from tests.support.stubs import Exec, Reply, Stub

FACTS = " ".join(
    f"--env HOLDFAST_{name}"
    for name in ("RUNBOOK_LOCK", "CONTAINERS", "LAST_WORDS", "NODES", "DEPLOYMENT", "INSPECTION")
)
IN_INSTANCE = "exec --interactive * app_* holdfast *"
ALL = ["db_g1", "backup_db_g1", "backup_db_g2", "app_replicate", "app_cp_2", "app_cp_1", "app_ap_1", "edge"]


def variable(name):
    """Docker rules by which `holdfast` prints one of its environment variables."""
    return {IN_INSTANCE: lambda call: call.env[name]}


def run_wrapper(place, running, *arguments, docker=None):
    rules = {"ps *": "\n".join(running), "logs --tail 5 *": lambda call: f"one\ntwo of {call.args[-1]}"}
    rules |= dict.fromkeys([IN_INSTANCE, "exec backup_* holdfast *", "compose run *"], lambda call: call.line)
    Stub(place / "docker", rules | {"exec db_g? sh -c *": ""}).add(docker or {})
    script = (ROOT / "roles/app/files/holdfast").read_text()
    (place / "holdfast").write_text(script.replace("/opt/holdfast", str(place)).replace("/etc/holdfast", str(place)))
    env = os.environ | {"PATH": f"{place}:{os.environ['PATH']}"}
    done = subprocess.run(["sh", place / "holdfast", *arguments], env=env, capture_output=True, text=True)
    return done.returncode, (done.stdout + done.stderr).strip()


@pytest.mark.parametrize("command", ["health", "slow"])
def test_health_and_slow_receive_the_container_list(tmp_path, command):
    container = variable("HOLDFAST_CONTAINERS")
    code, output = run_wrapper(tmp_path, ALL, command, docker=container)
    assert code == 0 and output.splitlines() == ALL
    assert run_wrapper(tmp_path, ALL, "region", "status", docker=container) == (0, "")


def test_health_receives_the_deployment_description(tmp_path):
    (tmp_path / "deployment.json").write_text('{"host": "a1"}')
    assert run_wrapper(tmp_path, ALL, "health", docker=variable("HOLDFAST_DEPLOYMENT")) == (0, '{"host": "a1"}')


def test_health_receives_the_last_log_lines_of_stopped_and_just_started_containers(tmp_path):
    """Just-started containers are included because a crash-looping container is briefly up between restarts."""
    running = [
        "app_cp_1 Up About a minute (healthy)",
        "db_g1 Restarting (1) 9 seconds ago",
        "db_g2 Up 2 seconds",
        "edge Exited (0) 2 days ago",
    ]
    code, output = run_wrapper(tmp_path, running, "health", docker=variable("HOLDFAST_LAST_WORDS"))
    assert code == 0 and [line.strip() for line in output.splitlines()] == [
        f"{name} one two of {name}" for name in ("db_g1", "db_g2", "edge")
    ]


def test_a_token_file_on_the_host_is_passed_through_stdin(tmp_path):
    (tmp_path / "token").write_text("secret of an admin")
    docker = {IN_INSTANCE: lambda call: Exec(["sh", "-c", 'echo "$0"; cat', call.line])}
    code, output = run_wrapper(
        tmp_path, ["app_cp_1"], "breaker", "db_g1", "--auto", "--token-file", str(tmp_path / "token"), docker=docker
    )
    assert code == 0 and output.endswith(
        "app_cp_1 holdfast breaker db_g1 --auto --token-file /dev/stdin\nsecret of an admin"
    ), output


def test_a_read_only_command_is_retried_if_its_instance_is_killed(tmp_path):
    calls = []
    stopped = {"exec *": calls.append, IN_INSTANCE: Reply(code=137)}
    assert run_wrapper(tmp_path, ["app_cp_1"], "health", docker=stopped)[0] == 137
    assert len(calls) == 2
    assert run_wrapper(tmp_path, ["app_cp_1"], "repair", "--all", docker=stopped)[0] == 137
    assert len(calls) == 3, "only read-only commands are retried"


REDIS = {
    "--raw latency latest": "aof-fsync-always\n1797974461\n150\n300",
    "--raw slowlog len": "7",
    "--raw info persistence": "loading:0\r\naof_rewrite_in_progress:1\r\n",
}


def test_slow_receives_node_and_disk_measurements(tmp_path):
    """A node whose container does not respond is listed without measurements."""
    Stub(tmp_path / "redis-cli", REDIS)
    docker = variable("HOLDFAST_NODES") | {
        "exec db_g1 sh -c *": lambda call: Exec(["sh", "-c", call.args[-1].replace("/data", str(tmp_path))]),
        "exec db_g2 sh -c *": Reply(code=1),
    }
    code, output = run_wrapper(tmp_path, ["db_g1", "db_g2", "app_cp_1"], "slow", docker=docker)
    lines = output.splitlines()
    assert code == 0 and lines[:4] == [
        "db_g1",
        "db_g1 events aof-fsync-always 1797974461 150 300 ",
        "db_g1 slow 7 ",
        "db_g1 rewriting 1",
    ], output
    assert lines[4].startswith("db_g1 sync 2560 bytes") and " copied, " in lines[4], output
    assert lines[5:] == ["db_g2"] and not (tmp_path / ".slow").exists(), output
    assert run_wrapper(tmp_path, ["db_g1", "app_cp_1"], "health", docker=docker) == (0, "")


def test_without_access_to_docker_the_error_suggests_sudo(tmp_path):
    code, output = run_wrapper(tmp_path, ["app_cp_1"], "health", docker={"ps *": Reply(code=1)})
    assert code == 2 and "sudo holdfast" in output


@pytest.mark.parametrize(
    ("running", "arguments", "expected"),
    [
        (ALL, ["region", "status"], f"exec --interactive {FACTS} app_cp_1 holdfast region status"),
        (["app_cp_2", "app_ap_1"], ["repair", "--all"], f"exec --interactive {FACTS} app_cp_2 holdfast repair --all"),
        (["app_ap_1"], ["repair", "db_g1"], f"exec --interactive {FACTS} app_ap_1 holdfast repair db_g1"),
        (
            ["db_g1"],
            ["region", "status"],
            f"compose run --rm --no-deps --no-TTY {FACTS} --entrypoint holdfast app_cp_1 region status",
        ),
        (
            ALL,
            ["backup", "list", "--store", "/srv/b/db_g2"],
            "exec backup_db_g2 holdfast backup list --store /srv/b/db_g2",
        ),
        (
            ALL,
            ["backup", "compare", "db_g1", "--socket", "/x"],
            "exec backup_db_g1 holdfast backup compare db_g1 --socket /x",
        ),
    ],
)
def test_each_command_runs_in_a_suitable_container(tmp_path, running, arguments, expected):
    assert run_wrapper(tmp_path, running, *arguments) == (0, expected)


def test_a_backup_command_without_a_node_fails_and_lists_the_nodes(tmp_path):
    code, output = run_wrapper(tmp_path, ALL, "backup", "list")
    assert code == 2 and output.endswith(": db_g1 db_g2")
    assert run_wrapper(tmp_path, ["app_cp_1"], "backup", "list")[1].endswith(": none")


def test_the_terminal_flag_is_set_unless_output_is_piped(tmp_path):
    assert "HOLDFAST_TERMINAL" not in run_wrapper(tmp_path, ALL, "region", "auto")[1]
    env = os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    command = ["sh", tmp_path / "holdfast", "region", "auto"]
    screen, tty = os.openpty()
    with os.fdopen(screen) as shown, os.fdopen(tty, "w") as stream:
        assert b"HOLDFAST_TERMINAL" not in subprocess.check_output(command, env=env, stderr=stream)
        subprocess.run(command, env=env, stdout=stream, stderr=stream, check=True)
        assert "--env HOLDFAST_TERMINAL=1 " in shown.readline()
