"""The active region is restored to a point in time, while applications write."""

import time

from tests.support.lab.backed_up import back_up, take_restore_point
from tests.support.lab.background_load import assert_no_write_lost, stored_keys, writing
from tests.support.lab.clients import wait_until_ready
from tests.support.lab.journey import assert_data_intact, recall, remember
from tests.support.lab.own_servers import SERVERS, assert_node_count
from tests.support.waiting import wait_on_lab


def test_a_region_restore_undoes_only_the_writes_after_its_target(user):
    """This test's writes are not added to the log, because the restore undoes some of them."""
    earlier = recall("acknowledged")
    with writing(user) as applications:
        wait_on_lab("the applications write", lambda: all(len(one.acknowledged(0)) > 10 for one in applications))
        kept = {(one.mode, write.key) for one in applications for write in one.acknowledged(0)}
        restore_point = take_restore_point(user, SERVERS)
        since = time.time() + 1  # a write that ends later cannot have started before the restore point
        wait_on_lab("they write more", lambda: all(len(one.acknowledged(since)) > 10 for one in applications))
        undone = {(one.mode, write.key) for one in applications for write in one.acknowledged(since)[1:]}
        back_up(user, SERVERS)
        user.runbook("restore_region", to=restore_point, confirm="east")
    remember("acknowledged", earlier | kept)
    wait_until_ready(user)
    for edge in user.edges:
        assert not undone & stored_keys(user, edge)


def test_the_restored_region_serves_the_older_data_and_feeds_the_standby(user, load):
    assert_no_write_lost(user)
    assert_data_intact(user, "before", sessions=False)
    assert_node_count(user, 3)
