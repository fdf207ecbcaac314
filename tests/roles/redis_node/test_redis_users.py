"""The role's ACL users in a real Redis: their permissions, and password rotation."""

import contextlib
import os
import shutil
import subprocess
from pathlib import Path

import pytest
import redis
import yaml

from tests.support import ROOT
from tests.support.local_servers import free_port, listens
from tests.support.programs import succeeded, write_program
from tests.support.redis_tasks import set_passwords
from tests.support.role_rendering import render
from tests.support.waiting import wait_for

OLD, NEW = "old-" * 8, "new-" * 8
OTHER = {"redis_node_operator_password": "o" * 32, "redis_node_replica_password": "r" * 32}
OTHER |= {f"redis_node_{user}_password": "" for user in ("metrics", "backup")}
OTHER |= {f"redis_node_{user}_password_previous": "" for user in ("operator", "replica", "service")}


def users(**given: str) -> str:
    """roles/redis_node/templates/users.acl.j2 as Ansible renders it."""
    return render("redis_node", "users.acl", strict=True, **OTHER | given)


@contextlib.contextmanager
def running(place, *options):
    """Start Redis and yield its port.

    Waits for the port instead of a PING, because the ACL may refuse anonymous clients.
    """
    place.mkdir(exist_ok=True)
    server, port = shutil.which("redis-server") or str(ROOT / ".venv/bin/redis-server"), free_port()
    command = [server, "--port", str(port), "--bind", "127.0.0.1", "--dir", str(place), "--save", "", *options]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        try:
            wait_for("Redis listens", lambda: listens(port))
            yield port
        finally:
            process.terminate()


@pytest.fixture
def node(tmp_path):
    """(port, ACL file) of a Redis that accepts the old password."""
    acl = tmp_path / "users.acl"
    acl.write_text(users(redis_node_service_password=OLD))
    with running(tmp_path, "--aclfile", str(acl)) as port:
        yield port, acl


def accepted(port: int, user: str, *passwords: str) -> list[str]:
    found = []
    for password in passwords:
        try:
            redis.Redis(port=port, username=user, password=password, retry=None).execute_command(
                "TIME" if user == "service" else "PING"
            )
            found.append(password)
        except redis.AuthenticationError:
            pass
    return found


def load(port: int, acl: Path, text: str) -> None:
    acl.write_text(text)
    redis.Redis(port=port, username="operator", password=OTHER["redis_node_operator_password"]).execute_command(
        "ACL", "LOAD"
    )


def test_both_passwords_work_during_a_rotation_and_only_the_new_one_after(node):
    port, acl = node
    assert accepted(port, "service", OLD, NEW) == [OLD]
    load(port, acl, users(redis_node_service_password=NEW, redis_node_service_password_previous=OLD))
    assert accepted(port, "service", OLD, NEW) == [OLD, NEW]
    load(port, acl, users(redis_node_service_password=NEW))
    assert accepted(port, "service", OLD, NEW) == [NEW]


def test_no_user_is_without_a_password_and_each_has_its_own(node):
    port, acl = node
    load(port, acl, users(redis_node_service_password=NEW, redis_node_replica_password_previous=OLD))
    assert accepted(port, "operator", OLD, NEW, "", OTHER["redis_node_operator_password"]) == [
        OTHER["redis_node_operator_password"]
    ]
    assert accepted(port, "replica", OLD, NEW, OTHER["redis_node_replica_password"]) == [
        OLD,
        OTHER["redis_node_replica_password"],
    ]
    with pytest.raises(redis.AuthenticationError):
        redis.Redis(port=port, retry=None).execute_command("PING")


def test_reloading_users_reverts_manual_acl_changes(node, tmp_path):
    """Runs the role's script, which also reports whether anything changed."""
    port, _acl = node
    program = yaml.safe_load((ROOT / "roles/redis_node/vars/main.yml").read_text())["__redis_node_load_users"]
    tool = shutil.which("redis-cli") or str(ROOT / ".venv/bin/redis-cli")
    password = OTHER["redis_node_operator_password"]
    write_program(
        tmp_path / "redis-cli",
        f'#!/bin/sh\nexec {tool} -p {port} --user operator --pass {password} --no-auth-warning "$@"\n',
    )

    def loaded() -> list[str]:
        environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
        return subprocess.run(
            ["sh", "-c", program], env=environment, capture_output=True, text=True, check=True
        ).stdout.split()

    assert loaded() == ["OK"]
    redis.Redis(port=port, username="operator", password=password).execute_command(
        "ACL", "SETUSER", "service", "resetpass", f">{NEW}"
    )
    assert accepted(port, "service", OLD) == []
    assert loaded() == ["OK", "changed"]
    assert accepted(port, "service", OLD) == [OLD]


METRICS, BACKUP = "m" * 32, "b" * 32
ALLOWED = {
    "metrics": ["PING", "INFO", "DBSIZE", "LATENCY LATEST", "LATENCY HISTOGRAM", "SLOWLOG LEN", "MEMORY STATS"],
    "backup": [
        "PING",
        "TIME",
        "INFO",
        "SCAN 0",
        "HMGET cp:x v k",
        "HGET holdfast:guard state",
        "GET holdfast:heartbeat",
        "TYPE cp:x",
    ],
}
REFUSED = {
    "metrics": [
        "HGET cp:x v",
        "SCAN 0",
        "KEYS *",
        "SLOWLOG GET",
        "CONFIG GET *",
        "ACL LIST",
        "HSET cp:x v 1",
        "CLIENT LIST",
        "SHUTDOWN",
    ],
    "backup": [
        "HSET cp:x v 1",
        "DEL cp:x",
        "FLUSHALL",
        "KEYS *",
        "CONFIG GET *",
        "ACL LIST",
        "EVAL return 0",
        "BGREWRITEAOF",
        "PSYNC ? -1",
    ],
}


@pytest.mark.parametrize("user", ["metrics", "backup"])
def test_the_metrics_and_backup_users_have_only_the_permissions_they_need(node, user):
    port, acl = node
    given = {
        "redis_node_service_password": OLD,
        "redis_node_metrics_password": METRICS,
        "redis_node_backup_password": BACKUP,
    }
    load(port, acl, users(**given))
    client = redis.Redis(port=port, username=user, password=given[f"redis_node_{user}_password"], retry=None)
    for command in ALLOWED[user]:
        client.execute_command(*command.split())
    for command in REFUSED[user]:
        with pytest.raises(redis.exceptions.NoPermissionError):
            client.execute_command(*command.split())


def test_optional_users_are_omitted_without_a_password(node):
    port, acl = node
    load(port, acl, users(redis_node_service_password=OLD))
    operator = redis.Redis(port=port, username="operator", password=OTHER["redis_node_operator_password"])
    assert set(operator.acl_users()) == {"default", "operator", "replica", "service"}


@pytest.fixture
def follower(node, tmp_path):
    """(replica's port, primary's port, primary's ACL file). The replica authenticates with the old password."""
    primary, acl = node
    load(primary, acl, users(redis_node_service_password=NEW, redis_node_replica_password=OLD))
    with running(
        tmp_path / "follower", "--replicaof", f"127.0.0.1 {primary}", "--masteruser", "replica", "--masterauth", OLD
    ) as port:
        yield port, primary, acl


def linked(port: int, primary: int) -> bool:
    """Whether replication is up. Checks both sides, because the replica may not have noticed a disconnect yet."""
    operator = redis.Redis(port=primary, username="operator", password=OTHER["redis_node_operator_password"])
    try:
        seen = redis.Redis(port=port, retry=None).info("replication")["master_link_status"]
        return seen == "up" and operator.info("replication")["connected_slaves"] == 1
    except redis.ConnectionError:
        return False


@pytest.mark.parametrize("given", [True, False], ids=["with-the-roles-command", "control"])
def test_a_running_replica_reconnects_with_its_new_password(follower, tmp_path, given):
    """The role sets the password. The control skips that, and cannot reconnect."""
    port, primary, acl = follower
    wait_for("the replica connects", lambda: linked(port, primary))
    if given:
        succeeded(set_passwords(tmp_path, port, NEW))
    load(primary, acl, users(redis_node_service_password=NEW, redis_node_replica_password=NEW))
    operator = redis.Redis(port=primary, username="operator", password=OTHER["redis_node_operator_password"])
    operator.execute_command("CLIENT", "KILL", "TYPE", "replica")
    if given:
        wait_for("the replica reconnects", lambda: linked(port, primary))
    else:
        wait_for("its login is refused", lambda: any(entry["reason"] == "auth" for entry in operator.acl_log()))
        assert not linked(port, primary)
