"""Runs site.yml without Mitogen. That is slower, so it covers only one zone and the operations host."""

import re

from tests.support.lab.clients import play


def test_site_runs_without_mitogen_and_changes_nothing(lab):
    done = play("playbooks/site.yml", "--limit", "lab-c1,lab-ops1", ANSIBLE_STRATEGY="linear")
    assert done.returncode == 0, done.stdout[-4000:]
    assert re.findall(r"^lab-\S+ .*changed=(\d+)", done.stdout, re.MULTILINE) == ["0", "0"], done.stdout[-4000:]
