"""Roles app and edge tag the images that a rollback needs. A stub stands in for Docker."""

import subprocess

import pytest
import yaml

from tests.support import ROOT
from tests.support.plays import entry_point, run_play
from tests.support.programs import succeeded
from tests.support.role_modules import copy_role
from tests.support.stubs import Reply, Stub


def image(name, digit):
    return f"127.0.0.1:5000/holdfast/{name}@sha256:{digit * 64}"


@pytest.fixture
def docker(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    rules = {
        "ps *": "\n".join(image(name, "2") for name in ("app", "edge", "redis_node")),
        "image tag *:000000*": Reply(stderr="Error response from daemon: No such image: 000000", code=1),
        "image tag *:ffffff*": Reply(stderr="ENOSPC", code=1),
        "image tag *": "",
    }
    return Stub(tmp_path / "docker", rules)


@pytest.mark.parametrize("role", ["edge", "app"])
def test_installing_an_image_tags_the_recorded_running_and_new_ones(tmp_path, docker, role):
    copy_role(tmp_path, role, skip=("compatible", "host_image"))
    given = {
        "versions_known": [{"images": {role: image(role, digit)}} for digit in "10"],
        "versions_images": {role: image(role, "3")},
    }
    given["docker_engine_kept_images"] = yaml.safe_load((ROOT / "playbooks/group_vars/zones.yml").read_text())[
        "docker_engine_kept_images"
    ]
    given[f"{role}_image"] = image(role, "3")
    succeeded(run_play(tmp_path, {"tasks": [entry_point(role, "install")]}, variables=given))
    kept = [(role, "1"), ("app", "2"), ("edge", "2"), (role, "3")]
    tagged = set(docker.called("image tag *")) - set(docker.called("*:000000*"))
    assert tagged == {f"image tag {image(name, n)} holdfast/{name}:{n * 12}" for name, n in kept}


def test_dockers_own_error_is_reported(docker):
    done = subprocess.run(
        [ROOT / "roles/docker_engine/files/tag.sh", image("app", "f")], capture_output=True, text=True
    )
    assert (done.returncode, done.stderr) == (1, "ENOSPC\n")
