"""`holdfast` on a host picks the container that can do it; Docker only says what it was asked."""

import os
import subprocess

import pytest
from programs import write_program
from runs import ROOT

DOCKER = """#!/bin/sh
if [ "$1" = ps ]; then cat "$RUNNING"; elif [ "$1" = logs ]; then printf 'one\\ntwo of %s\\n' "$4"; else echo "$@"; fi
"""
FACTS = " ".join(f"--env HOLDFAST_{name}" for name in ("RUNBOOK_LOCK", "CONTAINERS", "LAST_WORDS", "NODES", "DEPLOYMENT"))
ALL = ["db_g1", "backup_db_g1", "backup_db_g2", "app_replicate", "app_cp_2", "app_cp_1", "app_ap_1", "edge"]


def ask(place, running, *words, docker=DOCKER):
    write_program(place / "docker", docker)
    (place / "running").write_text("".join(f"{name}\n" for name in running))
    script = (ROOT / "roles/app/files/holdfast").read_text()
    (place / "holdfast").write_text(script.replace("/opt/holdfast", str(place)).replace("/etc/holdfast", str(place)))
    env = os.environ | {"PATH": f"{place}:{os.environ['PATH']}", "RUNNING": str(place / "running")}
    done = subprocess.run(["sh", place / "holdfast", *words], env=env, capture_output=True, text=True)
    return done.returncode, (done.stdout + done.stderr).strip()


@pytest.mark.parametrize("command", ["health", "slow"])
def test_it_is_told_what_a_container_does_not_see(tmp_path, command):
    container = DOCKER.replace('echo "$@"', 'echo "$HOLDFAST_CONTAINERS"')
    code, said = ask(tmp_path, ALL, command, docker=container)
    assert code == 0 and said.splitlines() == ALL
    assert ask(tmp_path, ALL, "region", "status", docker=container) == (0, "")


def test_health_is_told_how_the_deployment_is_run(tmp_path):
    (tmp_path / "deployment.json").write_text('{"host": "a1"}')
    assert ask(tmp_path, ALL, "health", docker=DOCKER.replace('echo "$@"', 'echo "$HOLDFAST_DEPLOYMENT"')) == (0, '{"host": "a1"}')


def test_health_is_told_what_containers_said_that_do_not_run_or_were_just_started(tmp_path):
    """One that ends again and again runs now and then."""
    running = [
        "app_cp_1 Up About a minute (healthy)",
        "db_g1 Restarting (1) 9 seconds ago",
        "db_g2 Up 2 seconds",
        "edge Exited (0) 2 days ago",
    ]
    code, said = ask(tmp_path, running, "health", docker=DOCKER.replace('echo "$@"', 'echo "$HOLDFAST_LAST_WORDS"'))
    assert code == 0 and [line.strip() for line in said.splitlines()] == [
        f"{name} one two of {name}" for name in ("db_g1", "db_g2", "edge")
    ]


def test_a_token_of_the_host_reaches_the_container(tmp_path):
    (tmp_path / "token").write_text("secret of an admin")
    docker = DOCKER.replace('echo "$@"', 'echo "$@"; cat')
    code, said = ask(tmp_path, ["app_cp_1"], "breaker", "db_g1", "--auto", "--token-file", str(tmp_path / "token"), docker=docker)
    assert code == 0 and said.endswith("app_cp_1 holdfast breaker db_g1 --auto --token-file /dev/stdin\nsecret of an admin"), said


def test_a_look_is_taken_again_when_its_instance_was_stopped_meanwhile(tmp_path):
    stopped = DOCKER.replace('echo "$@"', 'echo "$@" >> "$RUNNING.asked"; exit 137')
    assert ask(tmp_path, ["app_cp_1"], "health", docker=stopped)[0] == 137
    assert len((tmp_path / "running.asked").read_text().splitlines()) == 2
    assert ask(tmp_path, ["app_cp_1"], "repair", "--all", docker=stopped)[0] == 137
    assert len((tmp_path / "running.asked").read_text().splitlines()) == 3, "only what changes nothing"


#: As the node's own host has it. What is meant for its container is run here.
REDIS = """#!/bin/sh
case "$*" in
  *latest) printf 'aof-fsync-always\\n1797974461\\n150\\n300\\n' ;;
  *len) echo 7 ;;
  *persistence) printf 'loading:0\\r\\naof_rewrite_in_progress:1\\r\\n' ;;
esac
"""
INSIDE = """#!/bin/sh
if [ "$1" = ps ]; then cat "$RUNNING"; exit; fi
if [ "$2" = db_g1 ]; then exec sh -c "$(printf '%s' "$5" | sed "s|/data|$(dirname "$RUNNING")|g")"; fi
if [ "$2" = db_g2 ]; then exit 1; fi
echo "$HOLDFAST_NODES"
"""


def test_slow_is_told_what_nodes_and_their_disks_do(tmp_path):
    """A node whose container says nothing is there as well, without figures."""
    write_program(tmp_path / "redis-cli", REDIS)
    code, said = ask(tmp_path, ["db_g1", "db_g2", "app_cp_1"], "slow", docker=INSIDE)
    lines = said.splitlines()
    assert code == 0 and lines[:4] == [
        "db_g1",
        "db_g1 events aof-fsync-always 1797974461 150 300 ",
        "db_g1 slow 7 ",
        "db_g1 rewriting 1",
    ], said
    assert lines[4].startswith("db_g1 sync 2560 bytes") and " copied, " in lines[4], said
    assert lines[5:] == ["db_g2"] and not (tmp_path / ".slow").exists(), said
    assert ask(tmp_path, ["db_g1", "app_cp_1"], "health", docker=INSIDE) == (0, "")


def test_without_docker_the_cure_is_named(tmp_path):
    code, said = ask(tmp_path, ["app_cp_1"], "health", docker="#!/bin/sh\nexit 1\n")
    assert code == 2 and "sudo holdfast" in said


@pytest.mark.parametrize(
    ("running", "words", "asked"),
    [
        (ALL, ["region", "status"], f"exec --interactive {FACTS} app_cp_1 holdfast region status"),
        (["app_cp_2", "app_ap_1"], ["repair", "--all"], f"exec --interactive {FACTS} app_cp_2 holdfast repair --all"),
        (["app_ap_1"], ["repair", "db_g1"], f"exec --interactive {FACTS} app_ap_1 holdfast repair db_g1"),
        (["db_g1"], ["region", "status"], f"compose run --rm --no-deps --no-TTY {FACTS} --entrypoint holdfast app_cp_1 region status"),
        (ALL, ["backup", "list", "--store", "/srv/b/db_g2"], "exec backup_db_g2 holdfast backup list --store /srv/b/db_g2"),
        (ALL, ["backup", "compare", "db_g1", "--socket", "/x"], "exec backup_db_g1 holdfast backup compare db_g1 --socket /x"),
    ],
)
def test_the_container_that_can_do_it(tmp_path, running, words, asked):
    assert ask(tmp_path, running, *words) == (0, asked)


def test_backups_of_no_node_are_refused_with_those_there_are(tmp_path):
    code, said = ask(tmp_path, ALL, "backup", "list")
    assert code == 2 and said.endswith(": db_g1 db_g2")
    assert ask(tmp_path, ["app_cp_1"], "backup", "list")[1].endswith(": none")


def test_the_container_is_told_of_a_terminal_unless_the_output_is_piped(tmp_path):
    assert "HOLDFAST_TERMINAL" not in ask(tmp_path, ALL, "region", "auto")[1]
    env = os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}", "RUNNING": str(tmp_path / "running")}
    command = ["sh", tmp_path / "holdfast", "region", "auto"]
    screen, tty = os.openpty()
    with os.fdopen(screen) as shown, os.fdopen(tty, "w") as stream:
        assert b"HOLDFAST_TERMINAL" not in subprocess.check_output(command, env=env, stderr=stream)
        subprocess.run(command, env=env, stdout=stream, stderr=stream, check=True)
        assert "--env HOLDFAST_TERMINAL=1 " in shown.readline()
