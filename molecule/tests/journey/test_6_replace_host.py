"""A zone's host is drained, destroyed, and replaced with an empty one."""

import pytest

from tests.support.lab.background_load import assert_no_write_lost
from tests.support.lab.clients import wait_until_ready
from tests.support.lab.journey import assert_data_intact, assert_no_failover
from tests.support.lab.measured import measured
from tests.support.lab.regions import region_status

HOST, NODE = "lab-b1", "db_g2"
SERVICE_CONTAINERS = "docker ps --quiet --filter name=^app_ --filter name=^db_ --filter name=^edge$"

pytestmark = pytest.mark.usefixtures("load")


def test_replacing_a_zone_host_fails_no_request(user, tmp_path):
    with measured(user, tmp_path, figure="draining and replacing a zone's host"):
        assert "is drained" in user.runbook("replace_host", host=HOST, confirm=HOST)
        assert user.host(HOST).check_output(SERVICE_CONTAINERS) == ""
        user.replace_with_empty_host(HOST)
        user.runbook("replace_host", host=HOST, confirm=HOST)


def test_the_new_host_votes_and_serves_all_data(user):
    wait_until_ready(user)
    nodes = region_status(user, "lab-a1")["nodes"]
    assert {one["state"] for one in nodes.values()} == {"member"} and nodes[NODE]["confirmed"], nodes
    assert user.host(HOST).run("test -e /etc/holdfast/upkeep").rc == 1
    assert_no_write_lost(user)
    assert_data_intact(user, "before", sessions=False)
    assert_no_failover(user)
