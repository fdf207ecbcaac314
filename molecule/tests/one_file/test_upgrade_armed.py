"""Upgrades a release under load, with data format 2, SFTP backups and automatic failover armed, and rolls back to it.

UPGRADE_FROM names the release, and defaults to the last one.

Each test continues from the one before. Their state is in PLACE, so after a failure the rest can be run again with -k.
"""

import importlib.util
import json
import os
import pickle
import shutil
import socket
import subprocess
import sys
import tempfile
from contextlib import contextmanager, nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from holdfast_ops.lab.inventory import address_prefix

from tests.support import ROOT
from tests.support.conda_forge import installed
from tests.support.lab.access import PORTS
from tests.support.lab.backed_up import back_up, take_restore_point
from tests.support.lab.clients import USERS_ENVIRONMENT, kv_client, wait_until_ready
from tests.support.lab.installed_release import REASON, ZONES, Installed
from tests.support.lab.measured import measured
from tests.support.lab.own_servers import SERVERS, SITE, make_hosts
from tests.support.lab.regions import region_status
from tests.support.lab.stored import Stored
from tests.support.programs import succeeded
from tests.support.releases import LAST_RELEASE, export
from tests.support.repositories.servers import Sshd
from tests.support.tfstate_project import Project, Tunnel, proxy
from tests.support.tfstate_steps import failed
from tests.support.waiting import last_answer, wait_on_lab

RELEASE = os.environ.get("UPGRADE_FROM", LAST_RELEASE)
#: 0.2.0 has no state backend, and its default rate limit is too low for the load.
FROM_0_2 = RELEASE == "76714929"
PLACE = Path(tempfile.gettempdir(), "holdfast-upgrade-proof")
BINARY, TTL_SECONDS = bytes(range(256)), 86400


class Operator(Installed):
    """Its clients use copies of the token and the CA certificate, so they fail if the upgrade replaces either."""

    watchers = ("lab-ops1", "lab-dr1")

    def __init__(self) -> None:
        super().__init__(PLACE)
        self.process_options["env"]["PATH"] += f":{ROOT}/.venv/bin"  # restic is installed there
        self.ca_file, self.data["token_files"] = str(PLACE / "ca.pem"), {"write": str(PLACE / "write")}

    def recorded_version(self) -> dict:
        return yaml.safe_load((PLACE / "mine/versions.lock.yml").read_text())["versions"]["vars"]["known"][0]

    def running_images(self) -> set[str]:
        """The images of the app instances, replicators and failover agents in both regions."""
        command = "docker ps --no-trunc --format '{{.Image}}' --filter name=^app_ --filter name=^failover"
        return {image for name in ZONES for image in self.host(name).check_output(command).split()}

    def wait_until_armed(self, action: str = "status") -> None:
        def armed(done) -> bool:
            return json.loads(done.stdout or "{}").get("state") == "armed"

        done = last_answer(120, lambda: self.host("lab-a1").run(f"holdfast region auto {action}"), armed, pause=1)
        assert armed(done), done.stdout + done.stderr


def remember(name: str, value: object) -> None:
    (PLACE / name).write_bytes(pickle.dumps(value))


def recall(name: str):
    return pickle.loads((PLACE / name).read_bytes())


def write_data(user: Operator, name: str) -> None:
    """Write plain keys, tombstones, and binary values with a TTL, which need data format 2."""
    stored, entries = Stored(user, name), {}
    stored.write()
    for mode in PORTS:
        client = kv_client(user, user.edges[0][mode]).session()
        client.put(f"{name}/binary", BINARY, ttl=TTL_SECONDS)
        entry = client.get(f"{name}/binary")
        assert entry.expires
        entries[mode] = (BINARY, entry.version, entry.expires)
    remember(name, (stored.expected, stored.sessions, entries))


def assert_data_intact(user: Operator, name: str) -> None:
    stored = Stored(user, name)
    stored.expected, stored.sessions, entries = recall(name)
    assert stored.missing() == []
    for edge in user.edges:
        for mode in PORTS:
            listed = kv_client(user, edge[mode]).list(f"{name}/", values=True)
            assert [(entry.value, entry.version, entry.expires) for entry in listed] == [entries[mode]]


def assert_no_failover(user: Operator) -> None:
    """A failover raises the region epoch, and leaves automatic failover disarmed."""
    status = region_status(user, "lab-a1")
    assert status["serving_epoch"] == status["epoch"] == recall("epoch")
    wait_on_lab(
        "the standby replicates",
        lambda: {one.get("link") for one in region_status(user, "lab-dr1")["nodes"].values()} == {"up"},
        120,
    )
    user.wait_until_armed()


@contextmanager
def locked_state(project: Project):
    """Keep an apply running during the block. Afterwards it must still hold its lock, and be able to save its state."""
    project.init()
    succeeded(project.apply(1))
    state = project.request("GET").json()
    with project.paused_apply(2) as finish:
        holder = failed(project.apply(3), r"ID=[0-9a-f-]{36}")[0]
        yield
        assert project.request("GET").json()["lineage"] == state["lineage"]
        failed(project.apply(3), holder)
        succeeded(finish())
    project.assert_no_changes(2)


@pytest.fixture
def running_apply(user, tmp_path, tmp_path_factory):
    if FROM_0_2:
        yield nullcontext()
        return
    tofu = installed("tofu", tmp_path_factory.mktemp("programs"))
    site = SimpleNamespace(token=user.token("write"), ca_file=user.ca_file)
    edge = (user.hosts["lab-a1"]["address"], PORTS["cp"])
    with proxy(Tunnel, connect=lambda: socket.create_connection(edge, 3)) as tunnel:
        yield locked_state(Project(tofu, tmp_path, site, tunnel))


@pytest.fixture(scope="module")
def sftp():
    server = recall("server")
    server.start()
    yield server
    server.stop()


@pytest.fixture(scope="module")
def user(sftp):
    return Operator()


@pytest.fixture
def released_client(tmp_path, monkeypatch):
    """The release's holdfast_client package, imported under another name."""
    package = export(f"{RELEASE}:client/src/holdfast_client", tmp_path / "released_client")
    spec = importlib.util.spec_from_file_location(package.name, package / "__init__.py")
    module = importlib.util.module_from_spec(spec)
    monkeypatch.setitem(sys.modules, spec.name, module)
    spec.loader.exec_module(module)
    return module


def test_01_set_up_empty_servers_and_the_inventory():
    assert (ROOT / ".venv/bin/restic").exists(), "restic is missing: run bin/test to install it"
    shutil.rmtree(PLACE, ignore_errors=True)
    PLACE.mkdir(mode=0o700)
    make_hosts()
    user, server = Operator(), Sshd(f"{address_prefix()}.1")
    remember("server", server)
    user.install(RELEASE)
    user.init_two_regions(f"--host=lab-ops1,{user.hosts['lab-ops1']['address']}")
    user.set_variables("backup", backup_repository=server.url, backup_access=server.authorize(user.home))
    user.set_variables("witness", witness_wanted=True)
    if FROM_0_2:
        user.adapt_old_defaults()
    else:
        user.set_variables("tfstate", app_tfstate=True)


def test_02_the_release_is_deployed(user):
    user.run_cli(*SITE)
    for issued in (user.state_directory / "tokens/write", PLACE / "mine/pki/ca.pem"):
        shutil.copy(issued, PLACE)
    remember("version", user.recorded_version())


def test_03_the_release_stores_data_and_backups_and_is_armed(user):
    assert user.running_images() == {recall("version")["images"]["app"]}
    wait_until_ready(user)
    write_data(user, "before")
    client = kv_client(user, user.edges[0]["cp"])
    client.put("restored", BINARY)
    remember("restore_point", take_restore_point(user, SERVERS))
    client.put("restored", "overwritten by mistake")
    for _ in range(2):  # a restore reads the second snapshot after its target time
        back_up(user, SERVERS)
    (PLACE / "kit.ini").write_text(user.run_cli("kit", "-i", "mine"))
    user.wait_until_armed("on")
    remember("epoch", region_status(user, "lab-a1")["serving_epoch"])


def test_04_the_old_kit_opens_the_old_inventory_backup(user, tmp_path):
    """Runs before the upgrade's `site`, which stores a new inventory backup."""
    user.install()
    user.run_cli("fetch-inventory", "kit.ini", str(tmp_path))
    for name in ("hosts.yml", "group_vars/all/vault.yml", "pki/ca.pem"):
        assert (tmp_path / name).read_bytes() == (PLACE / "mine" / name).read_bytes()


def test_05_the_upgrade_fails_no_request(user, running_apply, tmp_path):
    user.install()  # a resumed run needs the latest commit
    user.wait_until_armed()
    with running_apply, measured(user, tmp_path):
        user.run_cli(*SITE)


def test_06_the_new_version_serves_the_old_data_without_a_failover(user):
    assert user.running_images() == {user.recorded_version()["images"]["app"]} != {recall("version")["images"]["app"]}
    assert_no_failover(user)
    assert_data_intact(user, "before")
    write_data(user, "after")
    for name in SERVERS:  # an edge falls back to TCP if it cannot open the Unix sockets
        assert user.host(name).run("docker logs --tail 2000 edge | grep -q %s", '"backend":"cp_writes"').rc == 0, name


def test_07_the_old_client_works_with_the_new_service(user, released_client):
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


def test_08_an_old_backup_restores_and_backups_continue(user):
    arguments = f"mode=cp key=restored to={recall('restore_point')} restore_from=repository write=true confirm=restored"
    user.run_cli("run", "restore_key", "-i", "mine", "-e", f"{REASON} {arguments}")
    assert kv_client(user, user.edges[0]["cp"]).get("restored").value == BINARY
    back_up(user, SERVERS)


def test_09_the_rollback_fails_no_request(user, running_apply, tmp_path):
    with running_apply, measured(user, tmp_path):
        user.run_cli("run", "roll_back", "-i", "mine", "-e", f"{REASON} to={recall('version')['version']}")


def test_10_the_release_serves_all_data_without_a_failover(user):
    assert user.running_images() == {recall("version")["images"]["app"]}
    assert_no_failover(user)
    assert_data_intact(user, "before")
    assert_data_intact(user, "after")
    back_up(user, SERVERS)


def test_11_a_token_is_revoked_after_the_rollback(user, tmp_path):
    def statuses() -> set[int]:
        urls = [f"{edge[mode]}/read/no-such-key" for edge in user.edges for mode in PORTS] * 2
        return {user.client(None).get(url, headers=headers, timeout=5).status_code for url in urls}

    token = user.state_directory / "tokens/read"
    headers = {"Authorization": f"Bearer {token.read_text().strip()}"}
    assert statuses() == {404}
    user.run_cli("token", "add", "successor", "--role=read", "-i", "mine")
    user.run_cli("token", "revoke", "read", "-i", "mine")
    with measured(user, tmp_path):
        user.run_cli("tokens", "-i", "mine")
    assert statuses() == {401}
    assert user.running_images() == {recall("version")["images"]["app"]}
    assert_no_failover(user)


def test_12_the_servers_are_removed(sftp):
    subprocess.run([ROOT / "bin/lab", "down"], env=USERS_ENVIRONMENT, check=True, capture_output=True)
    for place in (sftp.place, PLACE):
        shutil.rmtree(place)
