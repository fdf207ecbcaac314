"""Parsing of timestamps in the formats that Holdfast and other tools print."""

import pytest

from holdfast import cli, moments
from holdfast.backup import command as backup_command
from holdfast.backup.errors import Refused
from holdfast.telemetry.logs import JsonLines

SECOND = 1777630499


def test_every_timestamp_format_that_holdfast_writes_can_be_parsed():
    assert moments.format_time(SECOND + 0.9) == "2026-05-01T10:14:59Z"
    assert moments.from_stamp(moments.stamp(SECOND + 0.125) + "-abcdef") == pytest.approx(SECOND + 0.125)
    audit_line = JsonLines("audit", {}).line(SECOND + 0.9, "CP_WRITE", (), {})
    for text in (moments.format_time(SECOND), moments.stamp(SECOND + 0.9), audit_line.split('"')[3]):
        assert moments.parse(text) == SECOND


@pytest.mark.parametrize(
    "text",
    [
        "2026-05-01T10:14:59.999999999Z",  # Docker, restic
        "2026-05-01T10:14:59,5+00:00",  # date -Ins
        "2026-05-01T11:14:59+0100",  # journalctl -o short-iso
        "2026-05-01 12:14:59.9+02",  # PostgreSQL
        "2026-05-01 04:44:59 -05:30",
        " 2026-05-01t10:14:59z ",
        "2026-05-01 10:14:59 UTC",
        "2026-05-01 12:14:59 UTC+02:00",
        "2026-05-01 10:14:59.123 +0000 UTC",  # Alertmanager
        "2026-05-01 12:14:59 +0200 CEST",
        "Fri 2026-05-01 10:14:59 UTC",  # systemctl
        "Fri May  1 10:14:59 UTC 2026",  # date -u
        "Fri May  1 10:14:59 AM UTC 2026",
        "Fri May 1 12:14:59 2026 +0200",  # git log
        "Fri, 01 May 2026 10:14:59 GMT",  # HTTP
        "01/May/2026:10:14:59 +0000",  # access logs
        "20260501T101459Z-roll_back",  # the directory name of a runbook run
        "1777630499",
        "@1777630499",
        "1777630499.75",
        "1777630499750",
        "1777630499750000000",
    ],
)
def test_common_timestamp_formats_parse_to_the_same_second(text):
    assert moments.parse(text) == SECOND


def test_seconds_may_be_left_out():
    assert moments.parse("2026-05-01 10:14 UTC") == SECOND - 59


@pytest.mark.parametrize(
    ("text", "reason"),
    [
        ("2026-05-01T10:14:59", "no time zone"),
        ("2026-05-01 10:14:59.123", "no time zone"),
        ("2026-05-01 10:14:59 CST", "abbreviation"),
        ("Fri May  1 10:14:59 IST 2026", "abbreviation"),
        *[
            (text, "not a date and time")
            for text in (
                "",
                "yesterday",
                "2026-05-01",
                "2026-13-01T10:14:59Z",
                "2026-05-01T10:14:59+25:00",
                "05/01/2026 10:14:59 UTC",
                "20260501101459",
                "20260501T1014Z",
                "17776304",
            )
        ],
    ],
)
def test_an_ambiguous_timestamp_is_rejected_with_the_reason(text, reason):
    with pytest.raises(ValueError, match=reason):
        moments.parse(text)


def test_commands_reject_a_bad_timestamp_with_an_example(capsys):
    with pytest.raises(Refused, match="2026-05-01T10:14:59Z"):
        backup_command._target_time("yesterday", [])
    with pytest.raises(SystemExit):
        cli.main(["region", "adopt", "--epoch", "2", "--to", "yesterday"])
    assert "2026-05-01T10:14:59Z" in capsys.readouterr().err
