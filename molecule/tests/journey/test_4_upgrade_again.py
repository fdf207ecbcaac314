"""After the rollback, the service is upgraded again."""

import re
import shlex

import pytest

from tests.support.lab.background_load import assert_no_write_lost
from tests.support.lab.journey import assert_data_intact, assert_no_failover, recall
from tests.support.lab.measured import measured
from tests.support.lab.own_servers import SITE

pytestmark = pytest.mark.usefixtures("load")


def test_site_keeps_the_release_and_suggests_a_retry_which_fails_no_request(user, tmp_path):
    with measured(user, tmp_path):
        retry = re.search(r"holdfast-deploy (run deploy .*)", user.run_cli(*SITE))[1]
        assert user.running_images() == {recall("version")["images"]["app"]}
        user.run_cli(*shlex.split(retry.replace("INVENTORY", "mine")))
        user.run_cli(*SITE)  # updates the backup containers


def test_the_new_version_serves_all_data_without_a_failover(user):
    assert user.running_images() == {user.recorded_version()["images"]["app"]} != {recall("version")["images"]["app"]}
    assert_no_failover(user)
    for name in ("before", "after"):
        assert_data_intact(user, name)
    assert_no_write_lost(user)
