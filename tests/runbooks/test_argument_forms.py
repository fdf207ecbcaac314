"""Runbook arguments as people type and paste them. app/tests/unit/test_moments.py has the forms of timestamps."""

import json
import re
import shlex
from datetime import UTC, datetime

import pytest
from holdfast_ops.runbook.argument_forms import FILTERS

from tests.support import ROOT
from tests.support.runbook_stage import RUNBOOK_ARGUMENTS, Stage

NODES = [{"name": "db_g1", "host": "d1.example.net"}, {"name": "db_g2", "host": "e1"}, {"name": "db_g3", "host": "e1"}]
RUN = "20260501T101459Z-restore_region"


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        *[
            (given, ["db_g1", "db_g3"])
            for given in (["db_g1", "db_g3"], "db_g1,db_g3", "db_g1, db_g3,", "db_g1 db_g3", '["db_g1","db_g3"]')
        ],
        ("d1.example.net", ["db_g1"]),
        ("e1,db_g2", ["db_g2", "db_g3"]),
        ("e1/db_g3", ["db_g3"]),
        ("d1.example.net/db_g3", ["d1.example.net/db_g3"]),
        *[(given, []) for given in ("", [], None)],
    ],
)
def test_node_lists_accept_several_separators_and_host_names(given, expected):
    assert FILTERS["node_names"](given, NODES) == expected


@pytest.mark.parametrize(
    ("name", "given", "expected"),
    [
        *[
            ("duration_seconds", given, 5400)
            for given in (5400, "5400", "5400s", "5400 s", "90m", "90 min", "1h30m", "1.5h")
        ],
        *[("duration_seconds", given, given) for given in ("", "yes", "-5", "5ms", "1,800", "1 800", "inf")],
        ("utc_timestamp", 1777630499000, "2026-05-01T10:14:59Z"),
        ("utc_timestamp", datetime(2026, 5, 1, 10, 14, 59, tzinfo=UTC), "2026-05-01T10:14:59Z"),
        ("utc_timestamp", "newest", "newest"),
        *[("run_name", given, RUN) for given in (RUN, f"/home/me/evidence/{RUN}/record.json", f"db_g1.before-{RUN}")],
        ("run_name", "by_hand", "by_hand"),
    ],
)
def test_durations_timestamps_and_run_names_are_normalized(name, given, expected):
    assert FILTERS[name](given) == expected


@pytest.mark.parametrize(
    ("runbook", "role", "entry", "variable"),
    [
        ("restore_node", "restore", "find", "restore_to"),
        pytest.param("restore_key", "restore", "find", "restore_to", marks=pytest.mark.long),
        pytest.param("restore_drill", "backup", "drill", "backup_drill_to", marks=pytest.mark.long),
    ],
)
def test_hosts_receive_timestamps_in_the_format_that_every_release_parses(tmp_path, runbook, role, entry, variable):
    stage = Stage(tmp_path)
    stage._role(role, entry, {"ansible.builtin.assert": {"that": f"{variable} == '2026-05-01T10:14:59Z'"}})
    done = stage.run(runbook, "--check", "-e", json.dumps({"to": "2026-05-01 11:14:59.250+0100"}))
    assert done.code == 0 and f"{role}/{entry}" in [called for _, called, _ in done.called], done.output


@pytest.mark.parametrize(
    "runbook",
    [pytest.param(name, marks=[] if name == "restore_key" else pytest.mark.long) for name in sorted(RUNBOOK_ARGUMENTS)],
)
def test_the_example_command_in_the_runbooks_header_works(tmp_path, runbook):
    text = (ROOT / f"runbooks/{runbook}.yml").read_text().replace("\\\n#", "")  # join continued lines
    [arguments] = re.findall(rf"# Command: holdfast-deploy run {runbook} -i INVENTORY (.*)", text)
    # The stub hosts do not accept SSH, so they cannot be fenced, and the stub roles set no facts.
    own = tuple(
        name for name in ("reason", *RUNBOOK_ARGUMENTS[runbook]) if name not in ("accept_unfenced", "drill_zone_target")
    )
    done = Stage(tmp_path).run(runbook, "--check", *shlex.split(arguments), without=own)
    assert done.code == 0 and done.called, done.output
