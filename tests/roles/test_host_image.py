"""The action host_image pulls only a missing image, and only by digest."""

import os

import pytest

from tests.support.plays import run_play
from tests.support.stubs import Reply, Stub


@pytest.mark.parametrize(
    ("name", "options", "cause"),
    [
        ("there@sha256:0", [], ""),
        ("missing@sha256:0", [], "FileNotFoundError"),
        ("there:latest", [], "holdfast-deploy images"),
        ("", ["--check"], ""),
    ],
)
def test_only_a_missing_image_is_pulled(tmp_path, name, options, cause):
    """A pull gives itself away by failing to reach an engine that does not exist."""
    Stub(tmp_path / "docker", {"image inspect * there*": "sha256:1", "image inspect * missing*": Reply(code=1)})
    task = {"host_image": {"name": name}, "environment": {"DOCKER_HOST": f"unix://{tmp_path}/absent.sock"}}
    play = {"roles": ["_common"], "tasks": [task]}
    done = run_play(tmp_path, play, *options, PATH=f"{tmp_path}:{os.environ['PATH']}")
    assert done.returncode == (2 if cause else 0), done.stdout
    assert cause in done.stdout
