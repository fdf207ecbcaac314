"""A zone gets a third instance of each face and loses it again, while the measuring client writes and reads."""

import math

import pytest
from clients import play
from measured import SLOWEST_MS, measured


# No change waits for a machine that is quick: how long answers take counts among the proofs.
@pytest.mark.parametrize(("zones", "slowest_ms"), [(1, math.inf), pytest.param(3, SLOWEST_MS, marks=pytest.mark.long)])
def test_more_replicas_and_fewer_and_no_request_fails(lab, tmp_path, zones, slowest_ms):
    names = lab.serving[:zones]

    def containers() -> set[str]:
        return {line for name in names for line in lab.host(name).check_output("docker ps --all --format '{{.Names}}={{.ID}}'").split()}

    def have(replicas: int) -> None:
        done = play("playbooks/zones.yml", "--tags", "app,edge", "--limit", ",".join(names), variables={"app_replicas": replicas})
        assert done.returncode == 0, done.stdout[-4000:]
        assert sum(one.startswith(("app_cp_", "app_ap_")) for one in containers()) == 2 * replicas * zones

    nodes = {one for one in containers() if one.startswith("db_")}
    with measured(lab, tmp_path, slowest_ms):
        try:
            have(3)
        finally:
            have(2)
    assert nodes and nodes <= containers(), "no node was replaced for it"
