"""A run's record and summary count the returning region's unreplicated writes, and how many of them were recovered."""

import json
import re
import shutil

import pytest

from tests.support import ROOT, plans
from tests.support.containers import LIST_RUNNING
from tests.support.runs import Runs
from tests.support.stubs import Reply, Stub

EXPORT = [
    *[{"class": "safe"}] * 3,
    *[{"class": "safe", "drill": True}] * 4,
    {"class": "conflict"},
    {"found": {"cp": {"safe": 3, "conflict": 1}}},
]
REPLAYED = {"replayed": 4, "already": 1, "changed": 2, "changed_keys": ["a\u202e", "{{ b }}"], "left": {"conflict": 1}}
REPLAYED["applications"] = REPLAYED | {"replayed": 1, "already": 0}
RUNBOOK = """
- name: 1 Open
  hosts: one:two
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - ansible.builtin.import_role: {name: evidence, tasks_from: open}
    - ansible.builtin.import_role: {name: region, tasks_from: come_back, rolespec_validate: false}
    - ansible.builtin.import_role: {name: evidence, tasks_from: close}
"""


@pytest.mark.parametrize(
    ("replay", "replay_exit", "passes", "recovered", "conflict"),
    [
        ("safe", 4, True, 5, 3),
        pytest.param("safe", 3, False, 5, 3, marks=pytest.mark.long),
        pytest.param("none", 0, True, 0, 1, marks=pytest.mark.long),
        pytest.param("", 0, False, 0, 1, marks=pytest.mark.long),
    ],
)
def test_unreplicated_writes_are_counted(tmp_path, monkeypatch, replay, replay_exit, passes, recovered, conflict):
    runs = Runs(tmp_path)
    (tmp_path / "runbooks/move.yml").write_text(RUNBOOK)
    role = shutil.copytree(ROOT / "roles/region", tmp_path / "runbooks/roles/region")
    for skipped in ("fence", "start", "observe"):
        (role / f"tasks/{skipped}.yml").write_text("[]")
    export = "\n".join(map(json.dumps, EXPORT))
    Stub(tmp_path / "docker", {LIST_RUNNING: "app_cp_1", "exec app_cp_1 holdfast region compare *": export})
    Stub(tmp_path / "holdfast", {"*--drills*": Reply(json.dumps(REPLAYED), code=replay_exit)})
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    files = ("region_export_file", "drill_replay_file", "drill_directory", "drill_ca_file", "drill_authorization_file")
    given = dict.fromkeys(files, str(tmp_path / "export")) | {
        "region": "east",
        "region_other": "west",
        "region_replay": replay,
        "drill_urls": {"cp": "", "ap": ""},
        "__drill_python": [str(tmp_path / "holdfast")],
        "region_status": plans.ACTIVE,
    }
    code, output = runs.run("-e", json.dumps(given))
    assert (code == 0) == passes, output
    counts = {"found": 8, "drill": 4, "recovered": recovered, "left": 8 - recovered, "conflict": conflict}
    counts |= {"application_recovered": int(replay == "safe"), "application_conflict": conflict}
    assert runs.records()[0]["facts"]["unreplicated_writes"] == counts
    assert re.search(rf"Recovered: +{counts['application_recovered']}\D+4\b", output), output
    assert not passes or ('"replayed"' not in output and "\u202e" not in output)
