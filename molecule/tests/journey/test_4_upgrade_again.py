"""After the rollback, the service is upgraded again."""

import pytest

from tests.support.lab.background_load import assert_no_write_lost
from tests.support.lab.journey import assert_data_intact, assert_no_failover, recall
from tests.support.lab.measured import measured
from tests.support.lab.own_servers import SITE

pytestmark = pytest.mark.usefixtures("load")


def test_the_second_upgrade_fails_no_request(user, tmp_path):
    user.run_cli("token", "add", "read", "--role=read", "-i", "mine")  # the later parts use this name
    with measured(user, tmp_path):
        user.run_cli(*SITE)


def test_the_new_version_serves_all_data_without_a_failover(user):
    assert user.running_images() == {user.recorded_version()["images"]["app"]} != {recall("version")["images"]["app"]}
    assert_no_failover(user)
    for name in ("before", "after"):
        assert_data_intact(user, name)
    assert_no_write_lost(user)
