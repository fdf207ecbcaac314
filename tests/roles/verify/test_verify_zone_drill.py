"""A zone drill satisfies the checklist only where there is no standby."""

import json

import pytest
from role_modules import load

FILTERS = load("verify", "verify", "filter_plugins")
RECORD = {"drill": True, "started": "1970-01-01T00:00:00Z", "rto_seconds": 5, "rpo_seconds": 0, "lost_acked_writes": 0}


@pytest.mark.parametrize(
    ("verdict", "fault", "has_standby", "days", "expected"),
    [
        ("passed", {"zone": "a"}, False, 1, (True, False)),
        ("passed", {"zone": "a"}, False, 91, (False, False)),
        ("passed", {"zone": "a"}, True, 1, (False, True)),
        ("failed", {"zone": "a"}, False, 1, (False, False)),
        ("failed", None, False, 1, (False, True)),
    ],
)
def test_which_zone_drills_count(tmp_path, verdict, fault, has_standby, days, expected):
    (tmp_path / "1-zone_drill").mkdir()
    (tmp_path / "1-zone_drill/record.json").write_text(json.dumps(RECORD | {"verdict": verdict, "fault": fault}))
    item = FILTERS.drill_item(str(tmp_path), days * 86400, has_standby)
    assert (item["passed"], item["pending"]) == expected
