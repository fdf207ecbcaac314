"""A failing no_log task reports its cause without revealing the secret."""

import os

import pytest
from holdfast_cli.playbook import Watcher

from tests.support import redis_tasks
from tests.support.containers import redis_cli
from tests.support.plays import entry_point, run_play
from tests.support.role_modules import copy_role
from tests.support.stubs import Exec, Reply, Stub

OLD, NEW = "the-old-secret-password", "the-new-secret-password"


@pytest.fixture(autouse=True)
def passwords(monkeypatch):
    monkeypatch.setenv("OLD", OLD)
    monkeypatch.setenv("NEW", NEW)


def without_secrets(done):
    """Assert that no password was printed, and return (exit code, output)."""
    assert OLD not in done.stdout + done.stderr and NEW not in done.stdout + done.stderr
    return done.returncode, done.stdout


def run(place, listed, verbosity="-vvv", **variables):
    play = {"vars": variables, "tasks": listed}
    return without_secrets(run_play(place, play, verbosity, PATH=f"{place}:{os.environ['PATH']}"))


@pytest.fixture
def node(tmp_path):
    with redis_tasks.running_node(tmp_path / "node") as client:
        yield client


def test_a_node_that_still_accepts_the_old_password_is_reported(tmp_path, node):
    listed = [entry_point("rotation", "refused")]
    Stub(tmp_path / "docker", {"exec --interactive db_g1 redis-cli": redis_cli(redis_tasks.port_of(node))})
    store = {
        "retired": {"redis_node_service_password": "{{ lookup('env', 'OLD') }}", "tokens": {}},
        "given": {"redis_node_service_password": "{{ lookup('env', 'NEW') }}"},
        "tokens": {},
    }
    given = {"rotation_nodes": ["db_g1"], "rotation_store_result": store}
    node.execute_command("ACL", "SETUSER", "service", "on", f">{OLD}", f">{NEW}")
    code, output = run(tmp_path, listed, **given)
    assert code == 2 and "db_g1" in output and "OK OK" in output, output
    node.execute_command("ACL", "SETUSER", "service", f"<{OLD}")
    assert run(tmp_path, listed, **given)[0] == 0
    assert run(tmp_path, listed, **given | {"rotation_nodes": []})[0] == 0, (
        "the check must pass on a host without nodes"
    )


def test_the_redis_error_for_a_rejected_replication_password_is_shown(tmp_path, node):
    def set_password():
        port, password = redis_tasks.port_of(node), "{{ lookup('env', 'NEW') }}"
        return without_secrets(redis_tasks.set_passwords(tmp_path, port, password, "-vvv", stopped=("off",)))

    node.execute_command("ACL", "SETUSER", "default", "-config")
    code, output = set_password()
    assert code == 2 and "NOPERM" in output, output
    node.execute_command("ACL", "SETUSER", "default", "+config")
    assert set_password()[0] == 0 and node.config_get("masterauth") == {"masterauth": NEW}


def test_the_htpasswd_error_is_shown(tmp_path):
    copy_role(tmp_path, "registry")
    for name in ("holdfast/tls/registry/tls.crt", "holdfast/tls/registry/tls.key", "docker/registry/htpasswd"):
        (tmp_path / "etc" / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / "etc" / name).touch()
    fails = Exec(["sh", "-c", "cat > /dev/null; echo 'htpasswd: cannot create file' >&2; exit 1"])
    htpasswd = Stub(tmp_path / "htpasswd", {"-v *": Reply(code=3), "-c *": fails})
    listed = [entry_point("registry", "configure")]
    given = {"registry_username": "holdfast", "registry_password": "{{ lookup('env', 'NEW') }}"}
    code, output = run(tmp_path, listed, **given)
    assert code == 2 and "cannot create file" in output, output
    htpasswd.add({"-v *": ""})  # the stored hash is current
    assert run(tmp_path, listed, **given)[0] == 0


def test_site_shows_the_message_of_a_task_with_no_log(tmp_path):
    task = {
        "ansible.builtin.assert": {"that": "false", "fail_msg": "the password is too short"},
        "no_log": True,
        "loop": [1],
    }
    watcher = Watcher(type("Step", (), {"say": print, "sub": print})())
    for line in run(tmp_path, [task], "-v")[1].splitlines():
        watcher.line(line)
    assert "the password is too short" in watcher.errors[0]
