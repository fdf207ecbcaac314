"""`holdfast-deploy report` with directories in place of hosts."""

import json
import subprocess
import time

from tests.support import ROOT


def put(directory, name, **more):
    (directory / name).mkdir(parents=True)
    record = {
        "format": 1,
        "runbook": name[17:],
        "drill": False,
        "verdict": "passed",
        "started": name[:16],
        "ended": name[:16],
    }
    (directory / name / "record.json").write_text(json.dumps(record | more))
    return name


def test_the_report_collects_from_every_host_and_lists_unreachable_ones(tmp_path):
    shared = [
        put(tmp_path / "a1/failovers", "20250201T000000Z-dr_failover"),
        put(tmp_path / "ops/tests", "20250202T000000Z-restore_drill"),
        put(tmp_path / "ops/monitor", "20250203T000000Z-deploy", inventory="clone", addresses=["127.0.0.1"]),
    ]
    foreign = put(
        tmp_path / "ops/monitor", "20250206T000000Z-deploy", inventory="/srv/staging", addresses=["198.51.100.1"]
    )
    killed = put(
        tmp_path / "ops/tests",
        "20250204T000000Z-restore_drill",
        ended=None,
        verdict="interrupted",
        operator="automatic@ops",
    )
    put(
        tmp_path / "ops/tests",
        time.strftime("%Y%m%dT%H%M%SZ-restore_drill", time.gmtime()),
        ended=None,
        verdict="interrupted",
    )
    (lost := tmp_path / "ops/monitor/20250205T000000Z-deploy").mkdir()
    (tmp_path / "hosts").write_text(
        "[zones]\na1 ansible_connection=local\ndown ansible_host=127.0.0.1 ansible_port=1\n"
        "[operations]\nops ansible_connection=local\n[monitors]\nops\n"
    )
    host = f"{tmp_path}/{{{{ inventory_hostname }}}}"
    variables = {
        "__evidence_failovers_directory": f"{host}/failovers",
        "__evidence_restore_tests_directory": f"{host}/tests",
    }
    variables |= {
        "evidence_records_directory": f"{host}/monitor",
        "evidence_directory": f"{tmp_path}/mine",
        "ansible_become": False,
    }
    command = [
        ROOT / "bin/holdfast-deploy",
        "report",
        "-i",
        "hosts",
        "--from",
        "2025-01-01",
        "-e",
        json.dumps(variables),
    ]
    done = subprocess.run(command, cwd=tmp_path, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    assert done.returncode == 3, done.stdout + done.stderr
    [report] = [json.loads(path.read_text()) for path in tmp_path.glob("recovery-*.json")]
    assert [run["run"] for run in report["runs"]] == [*shared, killed], (
        "a restore drill that is still running must be omitted"
    )
    assert ([run["run"] for run in report["unreadable"]], report["unreachable_hosts"]) == ([lost.name], ["down"])
    assert sorted(path.parent.name for path in tmp_path.glob("ops/monitor/*/record.json")) == [*shared, killed, foreign]
