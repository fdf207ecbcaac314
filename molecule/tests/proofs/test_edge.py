"""A zone's edge is replaced by another container while clients write and read through it: none is refused."""

from clients import play
from rotations import load


def test_an_edge_is_replaced_and_nobody_is_refused(lab):
    started = "docker inspect --format '{{.Created}}' edge"
    before = {name: lab.host(name).check_output(started) for name in lab.serving}
    try:
        with load(lab):
            done = play("playbooks/site.yml", "--tags", "edge", variables={"edge_memory_limit": "300M"})
            assert done.returncode == 0, done.stdout[-4000:]
        for name, old in before.items():
            assert lab.host(name).check_output(started) != old, f"the control: {name} was to get a new edge"
    finally:
        assert play("playbooks/site.yml", "--tags", "edge").returncode == 0


def test_one_that_does_not_start_leaves_the_old_one_alone(lab):
    client, url = lab.client(), f"{lab.edges[0]['cp']}/read/nothing"
    try:
        for _ in range(2):  # who tries again gets the same answer
            done = play("playbooks/site.yml", "--tags", "edge", variables={"edge_memory_limit": "6M"})  # less than it reserves
            assert done.returncode != 0 and "The old one goes on" in done.stdout, done.stdout[-4000:]
            assert client.get(url, timeout=5).status_code == 404
        assert lab.host("lab-a1").check_output("docker ps -aq --filter name=edge_stand_in") == "", "it is removed"
    finally:
        assert play("playbooks/site.yml", "--tags", "edge").returncode == 0
