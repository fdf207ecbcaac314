"""Role redis_node: durability, limits, TLS, and the guards against lost data."""

import contextlib
import socket
import ssl
import uuid

import pytest

from tests.support.waiting import last_answer

CLI = "docker exec db_g1 redis-cli"
SETTINGS = {
    "appendonly": "yes",
    "appendfsync": "always",
    "no-appendfsync-on-rewrite": "no",
    "aof-load-truncated": "no",
    "maxmemory-policy": "noeviction",
    "maxclients": "10000",
}


@pytest.mark.parametrize("name", SETTINGS)
def test_setting_is_in_effect(host, name):
    assert host.check_output(f"{CLI} config get {name}").split() == [name, SETTINGS[name]]


def test_open_file_limit_covers_maxclients(host):
    assert int(host.check_output("docker exec db_g1 sh -c 'ulimit -n'")) >= 10000 + 32


@pytest.mark.parametrize("node", ["db_g1", "db_g2", "db_g3"])
def test_node_starts_without_warnings(host, node):
    """Ignores the warning about vm.overcommit_memory, which the container inherits from this machine's kernel."""
    log = host.check_output(f"docker logs {node} 2>&1 | grep -v overcommit_memory")
    assert "Ready to accept connections" in log
    assert "# WARNING" not in log.upper() and "You requested maxclients" not in log


def test_plain_text_gets_no_reply(address):
    with socket.create_connection((address, 6379), timeout=5) as connection, contextlib.suppress(ConnectionResetError):
        connection.sendall(b"PING\r\n")
        assert not connection.recv(64).startswith((b"+", b"-"))


def test_client_needs_a_certificate(address, ca_file):
    context = ssl.create_default_context(cafile=ca_file)
    with context.wrap_socket(
        socket.create_connection((address, 6379), timeout=5), server_hostname=address
    ) as connection:
        with pytest.raises(ssl.SSLError, match="CERTIFICATE_REQUIRED"):
            connection.recv(64)


def test_acknowledged_write_survives_a_crash(host):
    value = str(uuid.uuid4())
    host.check_output(f"{CLI} -e set cp:crash {value} && docker restart --signal KILL db_g1")
    assert last_answer(60, lambda: host.run(f"{CLI} get cp:crash").stdout.strip(), value.__eq__) == value


@pytest.mark.parametrize(
    ("prepare", "reason"),
    [
        ("true", "has no .node-id"),
        ("echo db_g9 > /data/.node-id", "belongs to db_g9"),
        ("echo db_g1 > /data/.node-id", "is gone"),
    ],
    ids=["empty directory", "another node's directory", "no append-only file"],
)
def test_node_refuses_to_start_without_its_data(host, prepare, reason):
    image = host.docker("db_g1").inspect()["Config"]["Image"]
    options = "--rm --network none --tmpfs /data:uid=10002 --env REDIS_NODE_ID=db_g1 --entrypoint sh"
    done = host.run(f"docker run {options} {image} -c '{prepare}; exec redis-node'")
    assert done.rc == 78 and reason in done.stderr


def test_role_does_not_recreate_a_missing_data_directory(host, run_role):
    data = "/srv/holdfast/redis/db_g1"
    host.check_output(f"mv {data} {data}.moved")
    try:
        done = run_role()
        assert done.returncode == 2 and "redis_node_replace_lost" in done.stdout, done.stdout[-3000:]
        assert not host.file(data).exists
    finally:
        host.check_output(f"rm -rf {data} && mv {data}.moved {data}")
