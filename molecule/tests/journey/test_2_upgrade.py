"""The deployment is upgraded to this commit. The earlier release's data, backups, kit and client still work."""

import importlib.util
import sys

import pytest

from tests.support.lab.access import PORTS
from tests.support.lab.backed_up import back_up
from tests.support.lab.background_load import assert_no_write_lost
from tests.support.lab.clients import kv_client
from tests.support.lab.journey import (
    BINARY,
    FROM_0_2,
    PLACE,
    RELEASE,
    TTL_SECONDS,
    assert_data_intact,
    assert_no_failover,
    recall,
    write_data,
)
from tests.support.lab.measured import measured
from tests.support.lab.own_servers import SERVERS, SITE
from tests.support.releases import export

pytestmark = pytest.mark.usefixtures("load")


@pytest.fixture
def released_client(tmp_path, monkeypatch):
    """The release's holdfast_client package, imported under another name."""
    package = export(f"{RELEASE}:client/src/holdfast_client", tmp_path / "released_client")
    spec = importlib.util.spec_from_file_location(package.name, package / "__init__.py")
    module = importlib.util.module_from_spec(spec)
    monkeypatch.setitem(sys.modules, spec.name, module)
    spec.loader.exec_module(module)
    return module


def test_the_old_kit_opens_the_old_inventory_backup(user, tmp_path):
    """Runs before the upgrade's `site`, which stores a new inventory backup."""
    user.install()
    user.run_cli("fetch-inventory", str(PLACE / "kit.ini"), str(tmp_path))
    for name in ("hosts.yml", "group_vars/all/vault.yml", "pki/ca.pem"):
        assert (tmp_path / name).read_bytes() == (user.file.parent / name).read_bytes()


def test_the_upgrade_fails_no_request(user, running_apply, tmp_path):
    user.wait_until_armed()
    figure = "" if FROM_0_2 else "upgrade from the last release, with automatic failover armed"
    with running_apply, measured(user, tmp_path, figure=figure):
        user.run_cli(*SITE)


def test_the_new_version_serves_the_old_data_without_a_failover(user):
    assert user.running_images() == {user.recorded_version()["images"]["app"]} != {recall("version")["images"]["app"]}
    assert_no_failover(user)
    assert_data_intact(user, "before")
    assert_no_write_lost(user)
    write_data(user, "after")
    for name in SERVERS:  # an edge falls back to TCP if it cannot open the Unix sockets
        assert user.host(name).run("docker logs --tail 2000 edge | grep -q %s", '"backend":"cp_writes"').rc == 0, name


def test_the_old_client_works_with_the_new_service(user, released_client):
    cp, ap = (released_client.Client(user.edges[0][mode], user.token("write"), user.ca_file) for mode in PORTS)
    for client in (cp, ap.session()):
        version = client.put("client/key", BINARY, ttl=TTL_SECONDS)
        entry = client.get("client/key")
        assert (entry.value, entry.version) == (BINARY, version) and entry.expires
        assert client is cp or entry.read_your_writes
        assert [listed.value for listed in client.list("before/", values=True)] == [BINARY]
        client.delete("client/key")
        assert client.get("client/key") is None
    version = cp.put("client/updated", "a")
    cp.update("client/updated", lambda value: value + b"b")
    with pytest.raises(released_client.ConditionFailed):
        cp.put("client/updated", "stale", if_version=version)
    assert cp.get("client/updated").value == b"ab"
    with cp.lock("client/lock", ttl=60, wait=0) as lock:
        lock.renew()
        with pytest.raises(released_client.LockTimeout):
            cp.lock("client/lock", ttl=60, wait=0).acquire()
    assert cp.get("client/lock") is None


def test_an_old_backup_restores_and_backups_continue(user):
    source = {"to": recall("restore_point"), "restore_from": "repository"}
    user.runbook("restore_key", mode="cp", key="restored", write="true", confirm="restored", **source)
    assert kv_client(user, user.edges[0]["cp"]).get("restored").value == BINARY
    back_up(user, SERVERS)
