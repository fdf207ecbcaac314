"""The clients of docs/tfstate.md against real service processes, behind HAProxy with the edge's template."""

import contextlib
import json
import signal
import socket
import subprocess
import sys
import time

import pytest
import requests
import yaml
from holdfast_client import Client

from tests.restores.restored_regions import RestoredRegion
from tests.support import ROOT
from tests.support.authority import Authority, pem
from tests.support.conda_forge import installed
from tests.support.edge_config import haproxy_config, on_loopback
from tests.support.local_servers import free_port, listens
from tests.support.plays import run_play
from tests.support.programs import succeeded
from tests.support.service import cluster
from tests.support.service.backups import moment
from tests.support.service.states import state
from tests.support.service.two_regions import NAMES, Regions
from tests.support.tfstate_project import MANUAL_URL, NAME, URL, manual
from tests.support.tfstate_steps import Steps, failed
from tests.support.waiting import wait_for

pytestmark = pytest.mark.long
ENCRYPTION = """
key_provider "pbkdf2" "key" { passphrase = "a passphrase for this test" }
method "aes_gcm" "aes" { keys = key_provider.pbkdf2.key }
state { method = method.aes_gcm.aes }
"""


class Zone:
    """An app instance and its edge."""

    def __init__(self, region, node: str, authority: Authority, cleanup: contextlib.ExitStack) -> None:
        self.node, self.app = region.nodes[node], region.run("serve", "cp", node, DATA_FORMAT="2", TFSTATE="on")
        place = self.node.directory
        (place / "tls").mkdir()
        (place / "tls/tls.crt").write_text("".join(map(pem, authority.issue([NAME, "127.0.0.1"]))))
        backends = {f"app_{mode}_1:8000": f"127.0.0.1:{self.app.port}" for mode in ("cp", "ap")}
        config, ports = on_loopback(haproxy_config(edge_zone=node), place, backends, free_port)
        (place / "edge.cfg").write_text(config)
        with (place / "edge.log").open("w") as log:
            command = [ROOT / ".venv/bin/haproxy", "-db", "-f", place / "edge.cfg"]
            self.edge = cleanup.enter_context(subprocess.Popen(command, stdout=log, stderr=log))
        cleanup.callback(self.edge.kill)
        self.port, self.powered = ports[5001], True
        wait_for("the edge listens", lambda: listens(self.port), logs=[place / "edge.log"])


class LoopbackSite:
    """A local deployment for the tests in tfstate_steps.py.

    `world` is `Regions` for switchover tests, or `RestoredRegion` for restore tests.
    """

    token = cluster.TOKENS["boss"]

    def __init__(self, world, place, zones, cleanup: contextlib.ExitStack) -> None:
        self.world, self.ca_file, authority = world, str(place / "ca.pem"), Authority("Test root")
        (place / "ca.pem").write_text(pem(authority.certificate))
        self.zones = [Zone(region, node, authority, cleanup) for region, node in zones]
        wait_for("the app is ready", self.zones[0].app.ready, logs=[self.zones[0].app.log])
        self.url = f"https://127.0.0.1:{self.zones[0].port}"

    def connect(self) -> socket.socket:
        powered = [zone for zone in self.zones if zone.powered]
        return socket.create_connection(
            ("127.0.0.1", next((zone for zone in powered if zone.app.ready()), powered[0]).port)
        )

    @contextlib.contextmanager
    def zone_killed(self, edge):
        """SIGSTOP simulates a power loss: connections stay open, but nothing responds."""
        [zone] = [zone for zone in self.zones if zone.port == edge[1]]
        zone.powered = False
        zone.edge.send_signal(signal.SIGSTOP)
        zone.node.signal(signal.SIGSTOP)
        yield

    @contextlib.contextmanager
    def switching_over(self):
        west, east = self.world.west, self.world.east
        for name in NAMES:
            east.nodes[name].client().config_set("replica-serve-stale-data", "yes")
            west.nodes[name].client().set("holdfast:heartbeat", int(time.time() * 1000))
            (east.root / "redis" / name).mkdir(parents=True)
            (east.root / "redis" / name / "replication.conf").touch()
        env = east.env(
            "cp", LOCAL_NODES=",".join(NAMES), REDIS_USERNAME="tester", HOST_DIR=str(east.root), PEER_REGION="west"
        )
        with subprocess.Popen(
            [*cluster.program(None), "switchover", "--epoch=2", "--reason=a test"], env=env
        ) as worker:
            wait_for("west is fenced", lambda: "fenced" in west.states())
            yield
        assert worker.returncode == 0

    def backed_up_time(self) -> str:
        self.world.region.collect()
        between = self.world.region.moment_between()
        self.world.region.collect()
        return moment(between)

    def restore(self, key: str, to: str) -> tuple[int, str]:
        urls = {"cp": f"http://127.0.0.1:{self.zones[0].app.port}", "ap": f"http://127.0.0.1:{self.world.ap.port}"}
        return self.world.play("restore_key", drill_urls=urls, mode="cp", key=key, to=to, write="yes", confirm=key)


@pytest.fixture(scope="module", params=["tofu", "terraform"])
def program(request, tmp_path_factory):
    return installed(request.param, tmp_path_factory.mktemp("programs"))


@pytest.fixture(scope="module")
def one_region(tmp_path_factory):
    with contextlib.ExitStack() as cleanup:
        world = RestoredRegion(place := tmp_path_factory.mktemp("one"))
        cleanup.callback(world.stop)
        for app in world.region.apps:
            app.stop()  # these instances use data format 1, and the state backend needs format 2
        world.ap = world.region.run("serve", "ap", DATA_FORMAT="2")
        for name in NAMES:
            world.region.run("replicate", "ap", name, DATA_FORMAT="2")  # builds the key index
        yield LoopbackSite(world, place, [(world.region, "db_g1")], cleanup)


@pytest.fixture
def two_regions(tmp_path_factory):
    with contextlib.ExitStack() as cleanup:
        world = cleanup.enter_context(Regions(place := tmp_path_factory.mktemp("two")))
        yield LoopbackSite(world, place, [(world.west, "db_g1"), (world.west, "db_g2"), (world.east, "db_g1")], cleanup)


@pytest.fixture
def site(request):
    return request.getfixturevalue("two_regions" if "during_an_apply" in request.node.name else "one_region")


#: Options from the backend blocks of other state servers. An address is a suffix to the state's.
WORKING = [
    {"update_method": "PUT", "unlock_method": "DELETE"},
    {"update_method": "PATCH", "unlock_method": "POST"},
    {"unlock_address": "/unlock"},
    {"lock_address": None, "unlock_address": None, "skip_cert_verification": True, "retry_wait_min": 2},
    {"lock_address": "/lock", "unlock_address": "/lock"},
    {"address": "/state", "lock_address": "/lock", "unlock_address": "/unlock"},
]
REFUSED = [
    {"lock_address": "/lock", "unlock_address": "/lock", "lock_method": "POST", "unlock_method": "DELETE"},
    {"lock_address": "?lock=true"},
    {"lock_method": "PUT"},
    {"lock_method": "GET"},
]


def configure(project, options: dict) -> None:
    addresses = {name: URL + project.path + value for name, value in options.items() if "address" in name and value}
    project.init(**options | addresses)


class TestOnLoopback(Steps):
    @pytest.mark.parametrize("options", WORKING, ids=str)
    def test_options_that_work(self, new_project, options):
        configure(new_project, options)
        succeeded(new_project.apply(1))
        new_project.assert_no_changes(1)

    @pytest.mark.parametrize("options", REFUSED, ids=str)
    def test_options_that_stop_the_run_before_any_change(self, new_project, options):
        configure(new_project, options)
        failed(new_project.apply(1), r"\b400\b")
        assert not new_project.started(1)

    @pytest.mark.parametrize("options", [{"unlock_method": "DELETE"}, {"unlock_address": "/unlock"}], ids=str)
    def test_force_unlock_with_other_options_removes_only_the_lock(self, project, options):
        configure(project, options)
        project.request("LOCK", json={"ID": "stale"}).raise_for_status()
        for _ in range(2):
            succeeded(project.run("force-unlock", "stale"))
        project.assert_no_changes(1)

    @pytest.mark.parametrize("program", ["tofu"], indirect=True)
    def test_a_token_in_headers_and_a_client_certificate_work(self, new_project, site):
        parts = "".join(map(pem, Authority("Another server").issue(["client"])))
        tls = {"client_certificate_pem": parts, "client_private_key_pem": parts}
        new_project.init(username=None, headers={"Authorization": f"Bearer {site.token}", "X-Team": "a"}, **tls)
        succeeded(new_project.apply(1))
        new_project.request("LOCK", json={"ID": "held"}).raise_for_status()
        failed(new_project.run("force-unlock", "mistyped"), r"\b409\b")

    def test_the_manuals_commands_show_the_holder_and_remove_only_its_lock(self, project):
        def typed(number: int, lock_id: str = "") -> subprocess.CompletedProcess:
            script = manual("sh")[number].replace(MANUAL_URL, URL).replace("infra/network", project.key)
            return subprocess.run(
                ["sh", "-c", script.replace("LOCK_ID", lock_id)], capture_output=True, **project.options
            )

        with project.paused_apply(2):
            holder = json.loads(succeeded(typed(1)).stdout)["lock"]
        assert holder["Operation"] == "OperationTypeApply"
        assert typed(2, "another").returncode != 0
        succeeded(typed(2, holder["ID"]))
        succeeded(project.apply(3))

    @pytest.mark.parametrize("program", ["tofu"], indirect=True)
    def test_an_upload_may_take_longer_than_a_minute(self, new_project):
        body = state(padding=" " * 9_000_000)

        def at_one_megabit():
            for start in range(0, len(body), 12_500):
                yield body[start : start + 12_500]
                time.sleep(0.1)

        new_project.request("POST", data=at_one_megabit()).raise_for_status()
        assert new_project.request("GET").content == body

    @pytest.mark.parametrize("program", ["tofu"], indirect=True)
    def test_export_and_import_of_an_encrypted_state(self, new_project, site):
        def client(*words, stdin=""):
            env = {"HOLDFAST_URL": site.url, "HOLDFAST_TOKEN": site.token, "HOLDFAST_CA_FILE": site.ca_file}
            command = [sys.executable, "-m", "holdfast_client", *words]
            return succeeded(
                subprocess.run(command, cwd=ROOT / "client/src", env=env, input=stdin, capture_output=True, text=True)
            ).stdout

        project = new_project
        project.options["env"]["TF_ENCRYPTION"] = ENCRYPTION
        project.init()
        succeeded(project.apply(1))
        assert "encrypted_data" in project.request("GET").json()
        exported = client("export", f"--prefix={project.key}")
        assert (project.request("DELETE").status_code, project.request("GET").status_code) == (200, 404)
        client("import", "-", stdin=exported)
        project.assert_no_changes(1)


def example(number: int, site: LoopbackSite):
    return yaml.safe_load(
        manual("yaml")[number]
        .replace(MANUAL_URL, site.url)
        .replace("ca.pem", site.ca_file)
        .replace("TOKEN", site.token)
    )


def test_traefik_reloads_its_configuration_when_the_key_changes(site, tmp_path):
    port, log = free_port(), tmp_path / "traefik.log"
    static = {
        "entryPoints": {"web": {"address": f"127.0.0.1:{port}"}},
        "ping": {"manualRouting": True, "entryPoint": "web"},
    }
    static["global"] = {"checkNewVersion": False, "sendAnonymousUsage": False}
    (tmp_path / "traefik.yml").write_text(yaml.safe_dump(example(0, site) | static))
    command = [installed("traefik", tmp_path), f"--configFile={tmp_path}/traefik.yml"]
    with (
        log.open("w") as out,
        subprocess.Popen(command, env={}, stdout=out, stderr=out) as traefik,
        requests.Session() as browser,
    ):
        browser.trust_env = False
        try:
            wait_for("the proxy listens", lambda: listens(port), logs=[log])
            for path in ("/first", "/second"):
                url, router = f"http://127.0.0.1:{port}{path}", {"rule": f"Path(`{path}`)", "service": "ping@internal"}
                assert browser.get(url, timeout=10).status_code == 404
                Client(site.url, site.token, site.ca_file).put(
                    "config/traefik", json.dumps({"http": {"routers": {"only": router}}})
                )
                wait_for("the proxy serves", lambda url=url: browser.get(url, timeout=10).ok, logs=[log])
        finally:
            traefik.kill()


def test_ansible_looks_up_a_key(site, tmp_path):
    def look_up():
        tasks = [*example(1, site), {"ansible.builtin.assert": {"that": "release == 'v1.2'"}}]
        return run_play(tmp_path, {"tasks": tasks}, variables={"token": cluster.TOKENS["reader"]}, no_proxy="127.0.0.1")

    missing = look_up()
    assert missing.returncode != 0 and "404" in missing.stdout + missing.stderr
    Client(site.url, site.token, site.ca_file).put("config/release", "v1.2")
    succeeded(look_up())
