"""`health` blames a broken link and not the nodes behind it, and preflight measures the link without refusing."""

import contextlib
import json
import re

from tests.support.lab.clients import play, wait_until_ready
from tests.support.lab.faults import is_healthy
from tests.support.waiting import wait_on_lab


@contextlib.contextmanager
def dropping(lab, peers: list[str], packets: str = ""):
    """Drop the matching packets between lab-b1 and `peers`."""
    wait_until_ready(lab)
    addresses = ", ".join(lab.hosts[peer]["address"] for peer in peers)
    table = f"""table inet broken_link {{
        chain arriving {{ type filter hook prerouting priority -400; ip saddr {{ {addresses} }} {packets} drop; }}
        chain leaving {{ type filter hook postrouting priority 400; ip daddr {{ {addresses} }} {packets} drop; }}
    }}"""
    lab.host("lab-b1").check_output(f"nft -f - << 'END'\n{table}\nEND")
    try:
        yield
    finally:
        lab.host("lab-b1").check_output("nft delete table inet broken_link")
    wait_until_ready(lab)
    wait_on_lab("the link is healthy", lambda: is_healthy(lab, "lab-a1"), 120)


def assert_link_leads(lab, fault: str, consequences: set[str]) -> None:
    """Check the first problem on lab-a1 and on the control machine."""
    report = json.loads(lab.host("lab-a1").run("holdfast health --json").stdout)
    findings, first = report["findings"], report["problems"][0]
    assert findings[first["cause"]]["labels"] == {"fault": fault}, report
    explained = [findings[index] for index in first["consequences"]]
    assert consequences <= {finding["code"] for finding in explained}, report
    assert not [one for one in findings if one["code"] in consequences and one not in explained], report
    output = play("playbooks/health.yml").stdout
    print(output[-4000:])
    assert re.findall(r"^(?:WARNING|CRITICAL) (\w+)", output, re.M)[0] == "LinkBroken"
    assert "docker restart" not in output


def test_a_cut_between_two_zones(lab):
    with dropping(lab, ["lab-a1"]):
        assert_link_leads(lab, "cut", {"NodeDown", "QuorumAtRisk"})


def test_a_link_that_drops_large_packets(lab):
    with dropping(lab, ["lab-a1", "lab-c1"], "ip length > 1400"):
        done = play("playbooks/preflight.yml")
        assert done.returncode == 0 and "docker_engine_mtu: 1400" in done.stdout, done.stdout[-4000:]
        assert "between lab-a1 and lab-b1, lab-b1 and lab-c1, so" in done.stdout
        assert_link_leads(lab, "mtu", {"NodeDown", "QuorumAtRisk"})
