"""A region with a standby grows from three zones to five, and then shrinks to three again, while clients write."""

from tests.support.lab.measured import RATE, measured
from tests.support.lab.own_servers import CHANGE, MORE, SITE, UNCHANGED, assert_node_count
from tests.support.lab.rotations import kill_at
from tests.support.lab.stored import Stored
from tests.support.lab.watched import no_new_alerts

#: At the full rate, five zones and their standby leave two cores no time for the runbook's commands on the hosts, and a
#: write can time out.
FIVE_ZONE_RATE = RATE / 2


def test_adding_two_zones_resumes_after_a_kill_and_fails_no_request(user, tmp_path):
    user.init_inventory()
    user.add_standby()
    user.run_cli(*SITE)
    stored = Stored(user, "three")
    stored.write()
    with no_new_alerts(user), measured(user, tmp_path, FIVE_ZONE_RATE):
        user.add_zones()
        assert "runbooks/change_zones.yml" in user.run_cli(*SITE, fails=True)
        kill_at("Wait up to 30 seconds for the membership", [user.deploy, *CHANGE, "-v"], **user.process_options)
        assert "running change_zones on lab-b1" in user.run_cli(*SITE, fails=True)
        user.run_cli(*CHANGE)
    assert_node_count(user, 5)
    assert stored.missing() == []


def test_two_zones_are_removed_and_no_request_fails(user, tmp_path):
    stored = Stored(user, "five")
    stored.write()
    with no_new_alerts(user), measured(user, tmp_path, FIVE_ZONE_RATE):
        user.edit_inventory("^ +lab-e1: .*\n", "")
        assert "The inventory has 4 nodes" in user.run_cli(*CHANGE, fails=True)
        user.edit_inventory("^ +lab-ops1: .*\n", "")
        user.run_cli(*CHANGE)
    assert_node_count(user, 3)
    assert stored.missing() == []
    for name in MORE:
        assert user.host(name).check_output("docker ps --all --quiet") == ""
        assert ".before-" in user.host(name).check_output("ls /srv/holdfast/redis")
    assert user.host("lab-dr1").check_output("docker ps --all --quiet --filter 'name=db_g[45]'") == ""
    assert UNCHANGED.search(user.run_cli(*SITE))
