"""An edge with a custom certificate: forwarding between zones, and invalid settings that are refused before any
change.
"""

import json
import time

import pytest

from tests.support.authority import Authority, Given, pem
from tests.support.lab.clients import play, wait_until_ready
from tests.support.lab.scripts import script_command
from tests.support.programs import succeeded

NAME = "kv.example.net"


def states(host) -> dict[str, str]:
    """Return HAProxy's health status (UP or DOWN) for each backend server."""
    return json.loads(host.check_output(script_command("edge_states.py")))


@pytest.fixture(scope="module")
def given(lab, tmp_path_factory):
    """Give one zone's edge a custom certificate, and yield its host name.

    Afterwards, restore the certificate from the private CA.
    """
    zone = lab.serving[0]
    custom = Given(tmp_path_factory.mktemp("given"), NAME)
    succeeded(play("playbooks/zones.yml", "--tags", "edge", "--limit", zone, variables=custom.variables))
    yield zone
    succeeded(play("playbooks/zones.yml", "--tags", "edge", "--limit", zone))
    wait_until_ready(lab)


@pytest.mark.long
def test_other_edges_still_trust_an_edge_with_a_custom_certificate(lab, given):
    zone = given
    for other in lab.serving[1:]:
        seen = {
            name: state
            for name, state in states(lab.host(other)).items()
            if name.endswith(f"/edge_{lab.hosts[zone]['zone']}")
        }
        seen = {name: state for name, state in seen.items() if "_faster_zones/" not in name}  # normally unused
        assert {name.partition("/")[0] for name in seen} == {
            "cp_other_zones",
            "ap_other_zones",
            "cp_peer_checks",
            "ap_peer_checks",
        }
        assert set(seen.values()) <= {"UP", "UP 1/2"}, f"{other} sees {seen}"


@pytest.mark.long
def test_other_zones_forward_to_an_edge_with_a_custom_certificate(lab, given):
    """An edge without a ready app instance forwards to the other zones."""
    zone = given
    other = next(edge for edge in lab.edges if edge["zone"] != lab.hosts[zone]["zone"])
    host = lab.host(next(name for name in lab.serving if lab.hosts[name]["zone"] == other["zone"]))
    host.check_output("docker pause app_cp_1 app_cp_2")
    try:
        answered, end = set(), time.monotonic() + 30
        while lab.hosts[zone]["zone"] not in answered:
            assert time.monotonic() < end, f"only {answered} answered"
            try:
                response = lab.client(None).get(f"{other['cp']}/health", timeout=2)
            except OSError:
                continue  # the request hit a paused instance before the edge marked it down
            answered |= {response.json()["zone"]} if response.status_code == 200 else set()
    finally:
        host.check_output("docker unpause app_cp_1 app_cp_2")


@pytest.mark.long
def test_mismatched_key_is_refused_before_any_change(lab, tmp_path):
    """Checks that the whole of site.yml stops.

    tests/playbooks/test_certificates.py covers each kind of invalid certificate.
    """
    zone = lab.serving[0]
    custom = Given(tmp_path, NAME)
    custom.write("key", pem(Authority("x").key))
    before = lab.host(zone).check_output("sha256sum /etc/holdfast/edge/haproxy.cfg")
    done = play("playbooks/site.yml", "--limit", zone, variables=custom.variables)
    assert done.returncode == 2 and "does not match edge_certificate_file" in done.stdout, done.stdout[-3000:]
    assert "changed=0" in done.stdout.split("PLAY RECAP")[1]
    assert lab.host(zone).check_output("sha256sum /etc/holdfast/edge/haproxy.cfg") == before


@pytest.mark.long
def test_a_missing_ca_is_refused_before_site_creates_a_new_one(lab, tmp_path):
    zone = lab.serving[0]
    variables = {"pki_ca_file": str(tmp_path / "ca.pem"), "pki_ca_key_file": str(tmp_path / "ca.key")}
    before = lab.host(zone).check_output("sha256sum /etc/holdfast/tls/*/*")
    done = play("playbooks/site.yml", "--limit", zone, variables=variables)
    assert done.returncode == 2 and f"{zone} trusts a different CA" in done.stdout, done.stdout[-3000:]
    assert "changed=0" in done.stdout.split("PLAY RECAP")[1]
    assert lab.host(zone).check_output("sha256sum /etc/holdfast/tls/*/*") == before
