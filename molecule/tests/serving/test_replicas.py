"""Scales each zone to three app instances per mode and back, under load.

The default test run has shorter equivalents: test_edges.py recreates an instance under load, and the failover scenario
removes a surplus one.
"""

import pytest

from tests.support.lab.clients import play
from tests.support.lab.measured import measured


@pytest.mark.long
def test_scaling_app_instances_up_and_down_fails_no_request(lab, tmp_path):
    names = lab.serving

    def containers() -> set[str]:
        return {
            line
            for name in names
            for line in lab.host(name).check_output("docker ps --all --format '{{.Names}}={{.ID}}'").split()
        }

    def scale_to(replicas: int) -> None:
        done = play(
            "playbooks/zones.yml",
            "--tags",
            "app,edge",
            "--limit",
            ",".join(names),
            variables={"app_replicas": replicas},
        )
        assert done.returncode == 0, done.stdout[-4000:]
        assert sum(one.startswith(("app_cp_", "app_ap_")) for one in containers()) == 2 * replicas * len(names)

    nodes = {one for one in containers() if one.startswith("db_")}
    with measured(lab, tmp_path, figure="`app_replicas` from 2 to 3 and back"):
        try:
            scale_to(3)
        finally:
            scale_to(2)
    assert nodes and nodes <= containers(), "scaling must not replace a Redis node"
