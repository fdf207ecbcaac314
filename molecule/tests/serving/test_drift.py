"""Changes made by hand are named and repaired, and a change that breaks a host goes no further."""

import re
import shlex
import subprocess

import pytest

from tests.support import ROOT
from tests.support.lab.clients import USERS_ENVIRONMENT, play, wait_until_ready
from tests.support.lab.drift import CHANGES, differences, health
from tests.support.programs import succeeded

HOST = "lab-c1"
FORWARDING = "net.ipv4.conf.eth0.forwarding"


def test_a_deployed_host_has_no_difference(lab, host_name):
    found = lab.host(host_name).check_output("/usr/local/lib/holdfast/holdfast-inspect --json")
    assert found == '{"differences": [], "unchecked": {}}'


@pytest.mark.long
def test_health_names_each_change_and_the_playbook_repairs_it(lab):
    wait_until_ready(lab)
    for command in CHANGES.values():
        lab.host(HOST).check_output(command)
    assert differences(lab, HOST).keys() == CHANGES.keys()
    assert {"NoRegionServes", "NodeDown", "RegionUnseen"}.isdisjoint(
        finding["code"] for finding in health(lab, HOST)["findings"]
    )

    succeeded(play("playbooks/hosts.yml", "--tags=inspection,firewall", "--limit", HOST))
    assert differences(lab, HOST) == {}
    wait_until_ready(lab)


@pytest.mark.long
def test_a_kernel_setting_that_breaks_a_zone_stops_there_and_reverting_it_repairs_the_zone(lab):
    def forwarding():
        return [lab.host(host).check_output(f"sysctl -n {FORWARDING}") for host in ("lab-a1", "lab-b1")]

    wait_until_ready(lab)
    mistake = {"baseline_sysctl": {FORWARDING: 0}, "safeguards_wait_seconds": 3}
    done = play("playbooks/hosts.yml", "--tags=baseline", "--limit=lab-a1,lab-b1", variables=mistake)
    assert done.returncode == 2, done.stdout[-3000:]
    assert forwarding() == ["0", "1"]

    command = shlex.split(re.search(r"holdfast-deploy (hosts .*?--limit lab-a1)", done.stdout)[1])
    revert = [ROOT / "bin/holdfast-deploy", *command, "--tags=baseline"]
    succeeded(subprocess.run(revert, env=USERS_ENVIRONMENT, capture_output=True, text=True))
    assert forwarding() == ["1", "1"]
    wait_until_ready(lab)
