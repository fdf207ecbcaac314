"""A region with a standby grows from three zones to five, and then shrinks to three again, while clients write."""

from measured import measured
from own_servers import CHANGE, MORE, SITE, UNCHANGED, has_nodes
from rotations import kill_at
from stored import Stored
from watched import nobody_woken

pytest_plugins = ["own_servers"]


def test_two_zones_more_though_the_run_is_killed_and_no_request_fails(user, tmp_path):
    user.inits()
    user.adds_standby()
    user.types(*SITE)
    stored = Stored(user, "three")
    stored.write()
    with nobody_woken(user), measured(user, tmp_path):
        user.adds_zones()
        assert "runbooks/change_zones.yml" in user.types(*SITE, fails=True)
        kill_at("Wait up to 30 seconds for the membership", [user.deploy, *CHANGE, "-v"], **user.where)
        assert "running change_zones on lab-b1" in user.types(*SITE, fails=True)
        user.types(*CHANGE)
    has_nodes(user, 5)
    assert stored.missing() == []


def test_two_zones_are_removed_and_no_request_fails(user, tmp_path):
    stored = Stored(user, "five")
    stored.write()
    with nobody_woken(user), measured(user, tmp_path):
        user.edits("^ +lab-e1: .*\n", "")
        assert "The inventory has 4 nodes" in user.types(*CHANGE, fails=True)
        user.edits("^ +lab-ops1: .*\n", "")
        user.types(*CHANGE)
    has_nodes(user, 3)
    assert stored.missing() == []
    for name in MORE:
        assert user.host(name).check_output("docker ps --all --quiet") == ""
        assert ".before-" in user.host(name).check_output("ls /srv/holdfast/redis")
    assert user.host("lab-dr1").check_output("docker ps --all --quiet --filter 'name=db_g[45]'") == ""
    assert UNCHANGED.search(user.types(*SITE))
