"""The order of a failover's steps, which keeps two regions from serving at once."""

import pytest

from tests.support import ROOT
from tests.support.role_sources import load
from tests.support.runbook_stage import entries


@pytest.mark.parametrize("fence", ["region/fence", "edge/fence", "app/stop"])
@pytest.mark.parametrize("switch", ["dns_failover/point", "redis_node/promote", "region/promote"])
def test_the_old_region_is_fenced_before_the_switch(fence, switch):
    own_plays = load(ROOT / "runbooks/dr_failover.yml")  # without the drill's imported plays
    called = [entry for play in own_plays for entry in entries(play)]
    assert fence in called[: called.index(switch)]
