"""A failing no_log task reports its cause without revealing the secret."""

import os

import pytest
import yaml
from holdfast_cli.playbook import Watcher

from tests.support import ROOT, redis_tasks
from tests.support.plays import run_play
from tests.support.programs import write_program

OLD, NEW = "the-old-secret-password", "the-new-secret-password"


def tasks(file, first, count=2):
    found = yaml.safe_load((ROOT / file).read_text())
    found = found[0].get("tasks", found)
    at = next(number for number, task in enumerate(found) if task["name"].startswith(first))
    return found[at : at + count]


def run(place, listed, verbosity="-vvv", **variables):
    """Run the tasks, assert that no password is printed, and return (exit code, output).

    The fake `docker exec` runs redis-cli against `variables['port']`.
    """
    write_program(place / "docker", f'#!/bin/sh\nshift 4; exec redis-cli -p {variables.get("port")} "$@"\n')
    write_program(place / "htpasswd", "#!/bin/sh\ncat > /dev/null; echo 'htpasswd: cannot create file' >&2; exit 1\n")
    done = run_play(place, {"vars": variables, "tasks": listed}, verbosity, OLD=OLD, NEW=NEW, PATH=f"{place}:{os.environ['PATH']}")
    assert OLD not in done.stdout + done.stderr and NEW not in done.stdout + done.stderr
    return done.returncode, done.stdout


@pytest.fixture
def node(tmp_path):
    with redis_tasks.running_node(tmp_path / "node") as client:
        yield client


def test_a_node_that_still_accepts_the_old_password_is_reported(tmp_path, node):
    listed = tasks("roles/rotation/tasks/refused.yml", "Try the old")
    users = [{"name": "service", "old": "{{ lookup('env', 'OLD') }}", "new": "{{ lookup('env', 'NEW') }}"}]
    given = {"port": redis_tasks.port_of(node), "rotation_nodes": ["db_g1"], "__rotation_users": users}
    node.execute_command("ACL", "SETUSER", "service", "on", f">{OLD}", f">{NEW}")
    code, output = run(tmp_path, listed, **given)
    assert code == 2 and "db_g1" in output and "OK OK" in output, output
    node.execute_command("ACL", "SETUSER", "service", f"<{OLD}")
    assert run(tmp_path, listed, **given)[0] == 0
    assert run(tmp_path, listed, **given | {"rotation_nodes": []})[0] == 0, "the check must pass on a host without nodes"


def test_the_redis_error_for_a_rejected_replication_password_is_shown(tmp_path, node):
    listed = tasks("roles/redis_node/tasks/users.yml", "Set the replication password")
    given = {"port": redis_tasks.port_of(node), "redis_node_replica_password": "{{ lookup('env', 'NEW') }}"}
    given |= {
        "__redis_node_observed": {"nodes": [{"name": "db_g1", "running": True}, {"name": "off", "running": False}]},
        "__redis_node_users": {"results": [{"stat": {"checksum": "a"}}] * 2},
        "__redis_node_users_loaded": {"results": [{"stdout": ""}] * 2},
    }
    assert run(tmp_path, listed, **given)[0] == 0 and node.config_get("masterauth") == {"masterauth": NEW}
    node.execute_command("ACL", "SETUSER", "default", "-config")
    code, output = run(tmp_path, listed, **given)
    assert code == 2 and "NOPERM" in output, output


def test_the_htpasswd_error_is_shown(tmp_path):
    listed = tasks("roles/registry/tasks/configure.yml", "Write the password hash")
    given = {"registry_username": "holdfast", "registry_password": "{{ lookup('env', 'NEW') }}"}
    code, output = run(tmp_path, listed, **given, __registry_known={})
    assert code == 2 and "cannot create file" in output, output
    assert run(tmp_path, listed, **given, __registry_known={"rc": 0})[0] == 0


def test_site_shows_the_message_of_a_task_with_no_log(tmp_path):
    task = {"ansible.builtin.assert": {"that": "false", "fail_msg": "the password is too short"}, "no_log": True, "loop": [1]}
    watcher = Watcher(type("Step", (), {"say": print, "sub": print})())
    for line in run(tmp_path, [task], "-v")[1].splitlines():
        watcher.line(line)
    assert "the password is too short" in watcher.errors[0]
