"""A zone drill satisfies the checklist only where there is no standby."""

import json

import pytest
from holdfast_ops import checklist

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
def test_a_recent_passed_zone_drill_counts_only_without_a_standby(
    tmp_path, verdict, fault, has_standby, days, expected
):
    (tmp_path / "1-zone_drill").mkdir()
    (tmp_path / "1-zone_drill/record.json").write_text(json.dumps(RECORD | {"verdict": verdict, "fault": fault}))
    item = checklist.drill_item(str(tmp_path), days * 86400, has_standby)
    assert (item["passed"], item["pending"]) == expected


@pytest.mark.parametrize("damaged", [b'{"drill": tr', b"\xff", b"7"])
def test_a_damaged_record_does_not_count_and_a_quarterly_drill_may_be_92_days_old(tmp_path, damaged):
    def verdict(days):
        [row] = checklist.verdicts(
            [{"host": "a", "items": [checklist.drill_item(str(tmp_path), days * 86400, False)]}], {}
        )
        return row["verdict"]

    for name in ("1-zone_drill", "2-zone_drill"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "record.json").write_bytes(damaged)
    assert verdict(1) == "FAIL"
    (tmp_path / "1-zone_drill/record.json").write_text(
        json.dumps(RECORD | {"verdict": "passed", "fault": {"zone": "a"}})
    )
    assert [verdict(days) for days in (90, 92, 93)] == ["PASS", "WARN", "FAIL"]
