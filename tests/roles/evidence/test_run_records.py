"""A monitor keeps a bounded number of run records."""

import json
import subprocess
import sys

from holdfast.agent import record
from holdfast.region.lease import AGENT, CLAIMED, Record
from holdfast_ops.runbook.record import new as new_record

from tests.support import ROOT
from tests.support.programs import succeeded


def exchange(directory, known, files):
    arguments = json.dumps({"ANSIBLE_MODULE_ARGS": {"directory": str(directory), "known": known, "files": files}})
    module = [sys.executable, ROOT / "roles/evidence/library/run_records.py"]
    return json.loads(succeeded(subprocess.run(module, input=arguments, capture_output=True, text=True)).stdout)


def test_the_oldest_runs_are_deleted_and_not_requested_again(tmp_path):
    *old, new = names = [f"{2000 + number}0101T000000Z-deploy/record.json" for number in range(1001)]
    for name in old:
        (tmp_path / name).parent.mkdir()
        (tmp_path / name).write_text("{}")
    assert exchange(tmp_path, names, {})["missing"] == [new, "index.html"] and (tmp_path / old[0]).exists()
    assert exchange(tmp_path, names, {new: "{}", "index.html": ""})["missing"] == []
    assert sorted(str(path.relative_to(tmp_path)) for path in tmp_path.glob("*/*")) == names[1:]


def test_an_automatic_failover_record_has_every_field_of_a_runbook_record(tmp_path):
    note = {"at": 1_800_000_000, "agent": "west/db_g1", "from": "east", "silence_seconds": 6, "plan": []}
    record.write(tmp_path, Record(CLAIMED, "west", 2, 11, AGENT, json.dumps(note)), note["at"] + 8)
    [written] = tmp_path.glob("*-dr_failover/record.json")
    assert set(json.loads(written.read_text())) >= set(new_record("dr_failover", "", "", "", {}))
