"""Who can connect to a real Redis that runs with the role's configuration."""

import subprocess

import pytest
import redis

from tests.support.local_servers import certificate, create_ca, free_port
from tests.support.redis_tasks import answers
from tests.support.role_rendering import render
from tests.support.waiting import wait_for

NODE, APP = "node.db_g1", "app.a"


@pytest.fixture(scope="module")
def place(tmp_path_factory):
    """A directory with a CA, and its certificates for a node and an app instance."""
    made = tmp_path_factory.mktemp("node")
    create_ca(made)
    for name in (NODE, APP):
        certificate(made, name)
    return made


@pytest.fixture(scope="module")
def connect(place):
    """Start the node, and return a function that makes a client, given the directory of its certificate.

    The node asks for no password, so that TLS alone decides.
    """
    port = free_port()
    config = render("redis_node", "redis.conf", ansible_managed="a test", __redis_node_backlog_bytes=2**20)
    for deployed, here in (("/etc/redis/tls", place / NODE), ("/etc/redis", place), ("dir /data", f"dir {place}")):
        config = config.replace(deployed, str(here))
    (place / "redis.conf").write_text(f"{config}bind 127.0.0.1\ntls-port {port}\n")
    (place / "replication.conf").touch()
    (place / "users.acl").write_text("user default on nopass ~* +@all\n")

    def client(own=None):
        presented = {"ssl_certfile": own / "tls.crt", "ssl_keyfile": own / "tls.key"} if own else {}
        trusted = {"ssl": True, "ssl_ca_certs": place / "ca.pem"}
        return redis.Redis("127.0.0.1", port, retry=None, decode_responses=True, **trusted, **presented)

    with subprocess.Popen(["redis-server", place / "redis.conf"]) as process:
        try:
            wait_for("the node accepts a certificate from its CA", lambda: answers(client(place / APP)))
            yield client
        finally:
            process.kill()


def test_a_client_without_a_certificate_is_refused(connect):
    with pytest.raises(redis.ConnectionError):
        connect().ping()


def test_a_certificate_from_another_ca_is_refused(connect, tmp_path):
    create_ca(tmp_path)
    certificate(tmp_path, APP)
    with pytest.raises(redis.ConnectionError):
        connect(tmp_path / APP).ping()


def test_there_is_no_plaintext_port(connect, place):
    assert connect(place / APP).config_get("port") == {"port": "0"}
