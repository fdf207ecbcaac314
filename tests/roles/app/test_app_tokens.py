"""Module app_tokens with real app instances, of this release and of 0.3.0. Processes stand in for the containers."""

import hashlib
import json
import subprocess
from datetime import UTC, datetime

import pytest

from tests.support.role_modules import load
from tests.support.service.cluster import Cluster, release_options

CONTENT = json.dumps([{"name": "new", "role": "read", "sha256": hashlib.sha256(b"new").hexdigest()}])


class Host:
    def __init__(self, cluster):
        self.cluster, self.apps, self.states, self.options, self.restarted = cluster, {}, {}, {}, []
        self.module = module = load("app", "app_tokens")
        module.FILE, module.METRIC_FILE = cluster.secrets / "api_tokens", cluster.root / "tokens.prom"
        module.docker, module.output = self.docker, self.execute

    def start(self, name, **options):
        self.states[name] = {"Restarting": False, "StartedAt": f"{datetime.now(UTC):%FT%T.%f}123Z"}
        self.apps[name], self.options[name] = self.cluster.run("serve", **options), options

    def docker(self, command, *arguments, **_):
        if command == "restart":
            [name] = arguments
            self.restarted.append(name)
            self.apps[name].stop()
            return self.start(name, **self.options[name])
        if command == "ps":
            return "\n".join(["edge", "app_replicate", *self.apps])
        return json.dumps([{"State": self.states[name]} for name in arguments[1:]])

    def execute(self, _docker, _exec, name, *command):
        command = [word.replace("8000", str(self.apps[name].port)) for word in command]
        return subprocess.run(command, capture_output=True, text=True).stdout

    def act(self, state, content=CONTENT):
        return self.module.act(content, state, check=False)

    def accepted(self, name):
        return [token for token in ("boss", "new") if self.apps[name].read("k", token=token).status != 401]


@pytest.fixture
def host(tmp_path):
    with Cluster(tmp_path) as cluster:
        yield Host(cluster)


def test_every_worker_uses_the_tokens_once_they_are_confirmed(host):
    host.start("app_cp_1", WORKERS="2")
    assert host.act("reloaded") == {"changed": True, "confirmed": True}
    assert [host.accepted("app_cp_1") for _ in range(10)] == [["new"]] * 10
    assert (host.act("written"), host.restarted) == ({"changed": False, "confirmed": True}, [])


@pytest.mark.long
def test_only_an_instance_that_cannot_reload_is_restarted_also_after_an_interruption(host, tmp_path):
    host.start("app_cp_1")
    host.start("app_cp_2", **release_options(tmp_path, "f1c6e9dd"))
    assert not host.act("reloaded")["confirmed"] and host.accepted("app_cp_2") == ["boss"]
    assert host.act("written") == {"changed": False, "confirmed": False}
    assert [host.act("applied")["changed"] for _ in range(2)] == [True, False]
    assert (host.accepted("app_cp_2"), host.restarted) == (["new"], ["app_cp_2"])


@pytest.mark.long
@pytest.mark.parametrize("fault", ["rejects the file", "silent"])
def test_an_instance_that_does_not_confirm_is_named(host, fault):
    host.start("app_cp_1")
    if fault == "silent":
        host.apps["app_cp_1"].stop()
    with pytest.raises(host.module.Failure, match="app_cp_1"):
        host.act("reloaded", CONTENT if fault == "silent" else "[]")
    assert not host.module.METRIC_FILE.exists()


@pytest.mark.long
def test_neither_a_confirmation_nor_prefixes_that_the_image_cannot_load_replace_the_file(host):
    before = host.module.FILE.read_text()
    host.module.containers = lambda *_: {"app_cp_1": {"Config": {"Labels": {}}}}
    for state in ("reloaded", "applied"):
        with pytest.raises(host.module.Failure):
            host.act(state, json.dumps([json.loads(CONTENT)[0] | {"prefixes": ["a/"]}]))
    assert host.module.FILE.read_text() == before


def test_a_host_without_the_service_gets_no_tokens(tmp_path):
    module = load("app", "app_tokens")
    module.FILE, module.METRIC_FILE = tmp_path / "secrets/api_tokens", tmp_path / "tokens.prom"
    with pytest.raises(module.Failure, match="holdfast-deploy site"):
        module.act(CONTENT, "reloaded", check=False)
    assert not list(tmp_path.iterdir())
