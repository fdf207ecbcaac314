"""Replacing a zone's edge container under load must not fail any request."""

import pytest

from tests.support.lab.clients import play
from tests.support.lab.rotations import load

CREATED = "docker inspect --format '{{.Created}}' edge"
ONE_EDGE = ("playbooks/zones.yml", "--tags", "edge", "--limit", "lab-a1")


def test_replacing_an_edge_fails_no_request(lab):
    before = {name: lab.host(name).check_output(CREATED) for name in lab.serving}
    try:
        with load(lab):
            done = play("playbooks/site.yml", "--tags", "edge", variables={"edge_memory_limit": "300M"})
            assert done.returncode == 0, done.stdout[-4000:]
        for name, old in before.items():
            assert lab.host(name).check_output(CREATED) != old, f"the edge on {name} was not replaced"
    finally:
        assert play("playbooks/site.yml", "--tags", "edge").returncode == 0


@pytest.mark.parametrize("cause", ["Docker failed to start", "failed its health check"])
def test_old_edge_keeps_serving_if_the_new_one_fails_to_start(lab, cause):
    """The new edge gets either a memory limit below its reservation, or the wrong image."""
    host, client, url = lab.host("lab-a1"), lab.client(), f"{lab.edges[0]['cp']}/read/nothing"
    no_edge = host.check_output("docker inspect --format '{{.Config.Image}}' app_cp_1")
    wrong = {"edge_memory_limit": "6M"} if cause.startswith("Docker") else {"edge_image": no_edge}
    before = host.check_output(CREATED)
    try:
        for _ in range(2):  # the second run finds the Compose file already written, as after a killed run
            done = play(*ONE_EDGE, variables=wrong)
            assert done.returncode != 0 and cause in done.stdout and "still running" in done.stdout, done.stdout[-4000:]
            assert client.get(url, timeout=5).status_code == 404
        assert host.check_output("docker ps -aq --filter name=edge_stand_in") == "", (
            "the temporary edge was not removed"
        )
    finally:
        assert play(*ONE_EDGE).returncode == 0
    assert host.check_output(CREATED) == before
