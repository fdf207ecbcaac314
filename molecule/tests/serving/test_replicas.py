"""The zones get a third instance of each face and lose it again, while the measuring client writes and reads.

With every change: a replica is made anew while a client asks (test_edges.py), and a deploy removes one too many (failover).
"""

import pytest
from clients import play
from measured import measured


@pytest.mark.long
def test_more_replicas_and_fewer_and_no_request_fails(lab, tmp_path):
    names = lab.serving

    def containers() -> set[str]:
        return {line for name in names for line in lab.host(name).check_output("docker ps --all --format '{{.Names}}={{.ID}}'").split()}

    def have(replicas: int) -> None:
        done = play("playbooks/zones.yml", "--tags", "app,edge", "--limit", ",".join(names), variables={"app_replicas": replicas})
        assert done.returncode == 0, done.stdout[-4000:]
        assert sum(one.startswith(("app_cp_", "app_ap_")) for one in containers()) == 2 * replicas * len(names)

    nodes = {one for one in containers() if one.startswith("db_")}
    with measured(lab, tmp_path):
        try:
            have(3)
        finally:
            have(2)
    assert nodes and nodes <= containers(), "no node was replaced for it"
