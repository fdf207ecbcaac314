"""The service is rolled back to the earlier release, and can still be operated."""

import re

import pytest

from tests.support.lab.access import PORTS
from tests.support.lab.backed_up import back_up
from tests.support.lab.background_load import assert_no_write_lost
from tests.support.lab.journey import FROM_0_2, assert_data_intact, assert_no_failover, recall
from tests.support.lab.measured import measured
from tests.support.lab.own_servers import SERVERS

pytestmark = pytest.mark.usefixtures("load")


def test_the_rollback_fails_no_request(user, running_apply, tmp_path):
    with running_apply, measured(user, tmp_path, figure="" if FROM_0_2 else "rollback to that release, still armed"):
        user.runbook("roll_back", to=recall("version")["version"])


def test_the_release_serves_all_data_without_a_failover(user):
    assert user.running_images() == {recall("version")["images"]["app"]}
    assert_no_failover(user)
    assert_data_intact(user, "before")
    assert_data_intact(user, "after")
    assert_no_write_lost(user)
    back_up(user, SERVERS)


def test_a_token_is_revoked_after_the_rollback(user, tmp_path):
    def statuses() -> set[int]:
        urls = [f"{edge[mode]}/read/no-such-key" for edge in user.edges for mode in PORTS] * 2
        return {user.client(None).get(url, headers=headers, timeout=5).status_code for url in urls}

    tokens = user.state_directory / "tokens"
    headers = {"Authorization": f"Bearer {(tokens / 'read').read_text().strip()}"}
    assert statuses() == {404}
    output = user.run_cli("token", "add", "successor", "--role=read", "-i", "mine")
    (tokens / "successor").write_text(re.search(r"(?m)^[\w-]{32,}$", output)[0])
    user.run_cli("token", "revoke", "read", "-i", "mine")
    with measured(user, tmp_path, figure="" if FROM_0_2 else "revoking a token after that rollback"):
        user.run_cli("tokens", "-i", "mine")
    assert statuses() == {401}
    assert user.running_images() == {recall("version")["images"]["app"]}
    assert_no_failover(user)
