"""Which images are rebuilt for security updates, and which are removed afterwards.

A stub stands in for Docker; the registry is real.
"""

import hashlib
import json
import os
import ssl
import subprocess
import urllib.error
import urllib.request

import pytest
from holdfast_ops.rollout import image_updates

from tests.support.local_servers import certificate, create_ca, free_port, listens
from tests.support.plays import entry_point, run_play
from tests.support.programs import succeeded
from tests.support.role_modules import copy_role, load
from tests.support.role_rendering import render
from tests.support.stubs import Exec, Stub
from tests.support.waiting import wait_for

PENDING = "pending\tlibssl3t64\t3.5.0-1\t3.5.1-1\n"
LOCKED = {
    "app": "app@1",
    "edge": "edge@1",
    "redis_node": "node@1",
    "sources": {"app": "a", "edge": "e", "redis_node": "n"},
}
LEFT = {"version": "v2", "images": {"app": "app@2", "edge": "edge@1"}, "sources": {"app": "a", "edge": "e"}}


@pytest.mark.parametrize(
    ("left", "second_build", "rebuilt"),
    [
        ([], {}, ["app", "edge"]),
        ([LEFT], {"app@2": ""}, ["edge"]),
        ([LEFT], {"app@2": PENDING}, ["app", "edge"]),
        ([LEFT], {}, ["app", "edge"]),
        ([LEFT | {"sources": {"app": "other"}}], {"app@2": ""}, ["app", "edge"]),
    ],
    ids=[
        "no rollback",
        "the update was rolled back",
        "Debian has a newer one",
        "that image is gone",
        "another release was rolled back",
    ],
)
def test_images_with_updates_are_rebuilt_unless_that_repeats_a_rollback(left, second_build, rebuilt):
    contents = {"app@1": PENDING, "edge@1": PENDING, "node@1": ""} | second_build
    assert image_updates.image_updates(["app", "edge", "redis_node"], LOCKED, left, contents)["rebuild"] == rebuilt


@pytest.mark.parametrize(
    ("redis", "code"), [("5:8.2.0-1", 2), pytest.param("5:8.0.5-1+deb13u1", 0, marks=pytest.mark.long)]
)
def test_the_role_rebuilds_redis_only_within_its_release_series(tmp_path, redis, code):
    def inspection(output="", code=0):
        """Reads the script first, or Ansible could get a broken pipe."""
        return Exec(["sh", "-c", f'cat > /dev/null; printf %s "$0"; exit {code}', output])

    rules = {
        "run * node@1 *": inspection(f"deb\tredis-server\t5:8.0.2-3\tamd64\n{PENDING}"),
        "run * app@2 *": inspection(code=125),
        "run *@1 *": inspection(),
    }
    Stub(tmp_path / "docker", rules)
    tasks = [
        {"ansible.builtin.import_role": {"name": "images", "tasks_from": "refresh"}},
        {"ansible.builtin.debug": {"msg": "wanted={{ __images_wanted | join(',') }}."}},
        entry_point("images", "check_series"),
    ]
    given = {
        "images_locked": LOCKED,
        "images_left": [LEFT],
        "images_lock_file": "images.lock.yml",
        "__images_wanted": [],
        "__images_hashes": LOCKED["sources"],
        "__images_present": {"results": [{"status": 200, "item": {"name": name}} for name in LOCKED["sources"]]},
        "image": {"name": "redis_node"},
        "__images_held": {"stdout": f"deb\tredis-server\t{redis}\tamd64"},
    }
    done = run_play(tmp_path, {"tasks": tasks}, variables=given, PATH=f"{tmp_path}:{os.environ['PATH']}")
    assert done.returncode == code and "wanted=redis_node." in done.stdout, done.stdout + done.stderr
    assert ("Redis 8.2 instead of 8.0" in done.stdout) == bool(code)


class Registry:
    """Debian's docker-registry with the role's configuration, but on loopback and without a password."""

    def __init__(self, place):
        self.address, self.config, self.ca = (
            f"127.0.0.1:{(port := free_port())}",
            place / "config.yml",
            place / "ca.pem",
        )
        create_ca(place)
        certificate(place, "registry.ops1")
        text = render("registry", "config.yml", registry_port=port)
        text = (
            text.partition("auth:")[0]
            .replace('":', '"127.0.0.1:')
            .replace("/var/lib/docker-registry", f"{place}/blobs")
        )
        self.config.write_text(text.replace("/etc/docker/registry", f"{place}/registry.ops1"))
        self.process = subprocess.Popen(
            ["docker-registry", "serve", self.config], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        )
        wait_for("the registry listens", lambda: listens(port))
        tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.ca))
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), tls)

    def request(self, method, path, data=None, kind="application/vnd.docker.distribution.manifest.v2+json"):
        url = path if "://" in path else f"https://{self.address}/v2/holdfast/app/{path}"
        try:
            return self.opener.open(
                urllib.request.Request(url, data, {"Content-Type": kind, "Accept": kind}, method=method)
            )
        except urllib.error.HTTPError as error:
            return error

    def push(self, content):
        """Push under a fixed tag, like a rebuild of the same sources. Returns the manifest and layer digests."""
        layer = f"sha256:{hashlib.sha256(content).hexdigest()}"
        upload = self.request("POST", "blobs/uploads/").headers["Location"]
        assert self.request("PUT", f"{upload}&digest={layer}", content, "application/octet-stream").status == 201
        config = {"mediaType": "application/vnd.docker.container.image.v1+json", "size": len(content), "digest": layer}
        manifest = {
            "schemaVersion": 2,
            "mediaType": "application/vnd.docker.distribution.manifest.v2+json",
            "config": config,
            "layers": [],
        }
        return self.request("PUT", "manifests/tag", json.dumps(manifest).encode()).headers[
            "Docker-Content-Digest"
        ], layer


def test_only_holdfasts_own_unused_images_are_superseded():
    names = {
        "old": "r:1/holdfast/app@sha256:1",
        "kept": "r:1/holdfast/app@sha256:2",
        "used": "r:1/holdfast/edge@sha256:3",
    }
    images = [
        {"Id": name, "RepoDigests": [digest], "RepoTags": None}
        for name, digest in (names | {"foreign": "postgres@sha256:4"}).items()
    ]
    images += [{"Id": f"restore {tag}", "RepoDigests": [], "RepoTags": [f"holdfast/restore:{tag}"]} for tag in "ab"]
    assert list(
        load("images", "images_prune").superseded(images, "r:1", {"sha256:2", "used", "holdfast/restore:b"})
    ) == [
        "old",
        "restore a",
    ]


@pytest.mark.long
def test_pruning_keeps_recorded_used_and_foreign_images(tmp_path):
    registry = Registry(tmp_path)
    try:
        pushed = {name: registry.push(name.encode()) for name in ("old", "used", "previous", "current")}
        named = {name: f"{registry.address}/holdfast/app@{digest}" for name, (digest, _) in pushed.items()}
        images = [{"Id": name, "RepoDigests": [reference], "RepoTags": []} for name, reference in named.items()]
        images.append({"Id": "foreign", "RepoDigests": ["postgres@sha256:1"], "RepoTags": ["postgres:17"]})
        changes = ["image rm --force old", "builder prune --all --force"]
        rules = {"* ls *": "1", "image inspect *": json.dumps(images), "container inspect *": '[{"Image": "used"}]'}
        docker = Stub(tmp_path / "docker", rules | dict.fromkeys(changes, ""))
        copy_role(tmp_path, "images")
        files = {"registry/config.yml": registry.config, f"certs.d/{registry.address}/ca.crt": registry.ca}
        for name, target in files.items():
            (link := tmp_path / "etc/docker" / name).parent.mkdir(parents=True)
            link.symlink_to(target)
        given = {
            "images_kept": [named["previous"], named["current"]],
            "images_registry_is_here": True,
            "images_lock_file": "",
        }
        given |= {
            "images_registry_address": registry.address,
            "images_registry_username": "u",
            "images_registry_password": "secret",
        }
        play = {"tasks": [entry_point("images", "prune")]}
        succeeded(run_play(tmp_path, play, variables=given, PATH=f"{tmp_path}:{os.environ['PATH']}"))
        assert docker.called("* --force*") == changes
        for name, (manifest, layer) in pushed.items():
            statuses = {registry.request("GET", path).status for path in (f"manifests/{manifest}", f"blobs/{layer}")}
            assert statuses == {404 if name == "old" else 200}, name
    finally:
        registry.process.terminate()
        registry.process.wait(30)
