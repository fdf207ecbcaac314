"""Run on its own, hosts.yml refuses the same changes as site.yml: it is the playbook that replaces the certificates."""

import json
import shutil

import pytest

from tests.support import ROOT
from tests.support.plays import play_calling, run_play

ZONE = {"edge_ports": [5001, 5002], "has_standby": False, "has_witness": False}
DEPLOYED = ZONE | {
    "certificate_names": ["DNS:cp.example.test"],
    "exists": True,
    "switches": [],
    "epoch": 1,
    "rsyslog_files": [],
}


@pytest.mark.parametrize(("name", "code"), [("cp.example.test", 0), ("cp.exmaple.test", 2)])
def test_a_certificate_must_keep_its_names(tmp_path, name, code):
    safeguards = shutil.copytree(ROOT / "roles/safeguards", tmp_path / "roles/safeguards")
    result = json.dumps({"deployed": DEPLOYED, "unverified": []})
    (safeguards / "library/deployed_service.py").write_text(f"#!/usr/bin/python\n# WANT_JSON\nprint({result!r})\n")
    (firewall := tmp_path / "roles/firewall/tasks").mkdir(parents=True)
    for file in ("preflight.yml", "compare.yml"):
        (firewall / file).write_text("[]")
    play = play_calling("playbooks/hosts.yml", "safeguards", "preflight") | {"hosts": "all", "become": False}
    variables = {"safeguards_zone": ZONE | {"certificate_names": [f"DNS:{name}"]}}

    done = run_play(tmp_path, play, "--tags=pki", variables=variables)

    assert (done.returncode, "accept_changes=names" in done.stdout) == (code, bool(code)), done.stdout + done.stderr
