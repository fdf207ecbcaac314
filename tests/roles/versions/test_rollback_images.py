"""Roles app and edge tag the images that a rollback needs. A script stands in for Docker."""

import os
import subprocess

import pytest
import yaml

from tests.support import ROOT
from tests.support.plays import run_play
from tests.support.programs import succeeded, write_program


def image(name, digit):
    return f"127.0.0.1:5000/holdfast/{name}@sha256:{digit * 64}"


@pytest.fixture
def path(tmp_path):
    script = f"""#!/bin/sh
case "$*" in
    ps*) printf '%s\\n' {image("app", "2")} {image("edge", "2")} {image("redis_node", "2")} ;;
    *:000000*) echo "Error response from daemon: No such image: $3" >&2; exit 1 ;;
    *:ffffff*) echo ENOSPC >&2; exit 1 ;;
    'image tag'*) echo "$3 $4" >> {tmp_path}/tags ;;
esac
"""
    write_program(tmp_path / "docker", script)
    return f"{tmp_path}:{os.environ['PATH']}"


@pytest.mark.parametrize("role", ["edge", "app"])
def test_installing_an_image_tags_the_recorded_running_and_new_ones(tmp_path, path, role):
    tasks = [task for task in yaml.safe_load((ROOT / f"roles/{role}/tasks/install.yml").read_text()) if "keep_images" in str(task)]
    given = {"versions_known": [{"images": {role: image(role, digit)}} for digit in "10"], "versions_images": {role: image(role, "3")}}
    given["docker_engine_kept_images"] = yaml.safe_load((ROOT / "playbooks/group_vars/zones.yml").read_text())["docker_engine_kept_images"]
    succeeded(run_play(tmp_path, {"tasks": tasks}, variables=given, PATH=path))
    kept = [(role, "1"), ("app", "2"), ("edge", "2"), (role, "3")]
    assert set((tmp_path / "tags").read_text().splitlines()) == {f"{image(name, n)} holdfast/{name}:{n * 12}" for name, n in kept}


def test_dockers_own_error_is_reported(path):
    done = subprocess.run(
        [ROOT / "roles/docker_engine/files/tag.sh", image("app", "f")], env={"PATH": path}, capture_output=True, text=True
    )
    assert (done.returncode, done.stderr) == (1, "ENOSPC\n")
