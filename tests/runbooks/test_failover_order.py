"""The order of a failover's steps, which keeps two regions from serving at once."""

import pytest

from tests.support import ROOT
from tests.support.role_sources import load, tasks


def entry_points():
    """The entry points that dr_failover calls, in order, without those of the drill's imported plays."""
    steps = [task for play in load(ROOT / "runbooks/dr_failover.yml") for task in tasks(play.get("tasks"))]
    roles = [task.get("ansible.builtin.import_role") or task.get("ansible.builtin.include_role") for task in steps]
    return [f"{role['name']}/{role.get('tasks_from', 'main')}" for role in roles if role]


@pytest.mark.parametrize("fence", ["region/fence", "edge/fence", "app/stop"])
@pytest.mark.parametrize("switch", ["dns_failover/point", "redis_node/promote", "region/promote"])
def test_the_old_region_is_fenced_before_the_switch(fence, switch):
    called = entry_points()
    assert fence in called[: called.index(switch)]
