"""playbooks/health.yml, with this machine in place of every host and a `holdfast` of the test's own."""

import json
import os
from pathlib import Path

from loaded_ansible import ROOT, playbook
from programs import write_program


def health(place: Path) -> str:
    write_program(place / "holdfast", "#!/bin/sh\necho 'the engine says {{ 7*7 }}' >&2\nexit 2\n")
    given = {
        "ansible_connection": "local",
        "ansible_become": False,
        "ansible_python_interpreter": "{{ ansible_playbook_python }}",
        "monitoring_readers": {"addresses": ["http://127.0.0.1:1"], "username": "hosts", "password": "not for the terminal"},
        "monitoring_ca_file": "",
        "evidence_directory": str(place),
    }
    path = f"{place}:{os.environ['PATH']}"
    done = playbook(ROOT / "playbooks/health.yml", "-i", ROOT / "inventories/lab", "-e", json.dumps(given), PATH=path)
    assert done.returncode == 2 and "not for the terminal" not in done.stdout + done.stderr
    return done.stdout


def test_it_shows_why_hosts_do_not_report(tmp_path):
    output = health(tmp_path)
    assert output.count("\nCRITICAL RegionUnseen\n") == 2 and "the engine says {{ 7*7 }}" in " ".join(output.split()), output
    assert "\n    ssh lab-a1 sudo holdfast health\n" in output, output


def test_it_shows_why_the_report_fails(tmp_path):
    (tmp_path / "health.html").mkdir()
    assert "Is a directory" in health(tmp_path)
