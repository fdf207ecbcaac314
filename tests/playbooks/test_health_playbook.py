"""playbooks/health.yml, with this machine as every host and a fake `holdfast`."""

import json
import os
from pathlib import Path

import pytest
from holdfast_cli.deploy import upkeep

from tests.support import ROOT
from tests.support.loaded_ansible import playbook
from tests.support.programs import write_program


def health(
    place: Path, *arguments: str, script: str = "echo 'the engine says {{ 7*7 }}' >&2; exit 2", code: int = 2
) -> str:
    write_program(place / "holdfast", f"#!/bin/sh\n{script}\n")
    given = {
        "ansible_connection": "local",
        "ansible_become": False,
        "ansible_python_interpreter": "{{ ansible_playbook_python }}",
        "monitoring_readers": {
            "addresses": ["http://127.0.0.1:1"],
            "username": "hosts",
            "password": "not for the terminal",
        },
        "monitoring_ca_file": "",
        "evidence_directory": str(place),
    }
    path = f"{place}:{os.environ['PATH']}"
    done = playbook(
        ROOT / "playbooks/health.yml", "-i", ROOT / "inventories/lab", "-e", json.dumps(given), *arguments, PATH=path
    )
    assert done.returncode == code and "not for the terminal" not in done.stdout + done.stderr
    return done.stdout


def test_errors_from_hosts_are_shown(tmp_path):
    output = health(tmp_path)
    assert output.count("\nCRITICAL RegionUnseen\n") == 2 and "the engine says {{ 7*7 }}" in " ".join(output.split()), (
        output
    )
    assert "\n    ssh lab-a1 sudo holdfast health\n" in output, output


def test_an_error_writing_the_report_is_shown(tmp_path):
    (tmp_path / "health.html").mkdir()
    assert "Is a directory" in health(tmp_path)


@pytest.mark.parametrize(
    ("finding", "code"), [("ImageUpdatesPending", 0), pytest.param("DiskFills", 2, marks=pytest.mark.long)]
)
def test_upkeep_is_not_blocked_by_findings_that_it_fixes(tmp_path, finding, code):
    findings = [{"code": finding, "severity": "warning", "what": "", "notice": "", "next": ""}]
    report = {
        "serves": "east is active",
        "findings": findings,
        "unseen": [],
        "versions": [],
        "notes": ["Set monitoring_receivers."],
    }
    output = health(tmp_path, *upkeep.STEPS[0].command[1:], script=f"echo '{json.dumps(report)}'; exit 3", code=code)
    assert output.count("Set monitoring_receivers.") == 1
