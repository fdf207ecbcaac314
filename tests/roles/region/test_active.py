"""The entry point `active` accepts exactly one region with a quorum. The regions' status is given."""

import pytest

from tests.support.plays import entry_point, run
from tests.support.role_modules import copy_role


def host(region, voters):
    nodes = {
        f"db_g{n}": {"role": "primary", "region": region, "state": "member" if n < voters else "fenced"}
        for n in range(3)
    }
    return {"region_status": {"region": region, "nodes": nodes}}


@pytest.mark.parametrize(
    ("east", "west", "active"), [(2, 1, ["a", "b"]), (1, 0, []), (3, 2, [])], ids=["one", "none", "split brain"]
)
def test_exactly_one_region_must_be_active(tmp_path, east, west, active):
    copy_role(tmp_path, "region", skip=("observe",))
    show = {"ansible.builtin.debug": {"msg": "ACTIVE {{ inventory_hostname }}"}, "when": "region_is_active"}
    hosts = {"a": host("east", east), "b": host("east", east), "d": host("west", west)}
    # With one fork, east's hosts fail before west's is checked.
    code, output = run(
        tmp_path, {"hosts": "zones", "tasks": [entry_point("region", "active"), show]}, hosts, "--forks=1"
    )
    assert (code, [name for name in hosts if f"ACTIVE {name}" in output]) == (0 if active else 2, active), output
