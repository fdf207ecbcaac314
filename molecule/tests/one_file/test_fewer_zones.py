"""A region with a standby shrinks from five zones to three while clients write."""

from measured import measured
from own_servers import CHANGE, MORE, SITE, UNCHANGED, has_nodes
from stored import Stored
from watched import nobody_woken

pytest_plugins = ["own_servers"]


def test_two_zones_less_and_no_request_fails(user, tmp_path):
    user.inits()
    user.adds_standby()
    user.adds_zones()
    user.types(*SITE)
    has_nodes(user, 5)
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
