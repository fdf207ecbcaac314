"""The lab's edges get a certificate from pebble, a test ACME server.

It runs on this machine, and checks the DNS challenge at the first name server.
"""

import json
import os
import re
import socket
import ssl
import subprocess
import urllib.request
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support import ROOT
from tests.support.authority import Authority, pem
from tests.support.lab.clients import play, wait_until_ready
from tests.support.lab.rotations import load, runbook
from tests.support.lab.watched import query
from tests.support.local_servers import listens
from tests.support.programs import succeeded
from tests.support.waiting import wait_on_lab

PORT, ADMIN_PORT, NAMES = 14000, 15000, ("cp.holdfast.test", "ap.holdfast.test")
PLAYBOOKS = (
    ["playbooks/hosts.yml"],
    ["playbooks/zones.yml", "--tags", "edge"],
    ["playbooks/names.yml"],
    ["playbooks/monitoring.yml"],
)


def deploy(variables: dict) -> str:
    return "".join(succeeded(play(*arguments, variables=variables)).stdout for arguments in PLAYBOOKS)


@pytest.fixture(scope="module")
def pebble(lab, tmp_path_factory) -> Iterator[tuple[str, dict]]:
    """Start pebble. Yields its root certificate, and the variables that make the lab use it."""
    place, authority = tmp_path_factory.mktemp("pebble"), Authority("ACME server")
    name_server = lab.hosts["lab-ops1"]["address"]
    address = name_server.rpartition(".")[0] + ".1"
    (place / "server.pem").write_text("".join(map(pem, authority.issue([address]))))
    settings = {"listenAddress": f"{address}:{PORT}", "managementListenAddress": f"{address}:{ADMIN_PORT}"}
    (place / "pebble.json").write_text(
        json.dumps({"pebble": settings | dict.fromkeys(("certificate", "privateKey"), "server.pem")})
    )
    command = [ROOT / ".venv/bin/pebble", "-config", "pebble.json", "-dnsserver", f"{name_server}:53"]
    with subprocess.Popen(
        command, cwd=place, env=os.environ | {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0"}
    ) as process:
        try:
            wait_on_lab("pebble listens", lambda: listens(ADMIN_PORT, address), 30)
            tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cadata=pem(authority.certificate)))
            root = (
                urllib.request.build_opener(tls, urllib.request.ProxyHandler({}))
                .open(f"https://{address}:{ADMIN_PORT}/roots/0")
                .read()
            )
            own = "".join(path.read_text() for path in ROOT.glob(".lab/extra_ca.pem"))
            (place / "extra.pem").write_text(root.decode() + pem(authority.certificate) + own)
            variables = {"acme_directory_url": f"https://{address}:{PORT}/dir", "acme_accepts_terms": True}
            # left by an earlier test run
            lab.host("lab-ops1").check_output("rm -rf /var/lib/holdfast-acme /etc/holdfast/acme")
            yield root.decode(), variables | {"extra_ca_certificates": str(place / "extra.pem")}
        finally:
            process.terminate()


def trusting(lab, root: str) -> list[str]:
    """Return the zones whose edge certificate is valid for a client that trusts only the CA `root`."""
    zones = []
    for name in (name for name, host in lab.hosts.items() if host["zone"]):
        try:
            for server in NAMES:
                with socket.create_connection((lab.hosts[name]["address"], 5001), 5) as plain:
                    ssl.create_default_context(cadata=root).wrap_socket(plain, server_hostname=server).close()
            zones.append(lab.hosts[name]["zone"])
        except ssl.SSLCertVerificationError:
            pass
    return sorted(zones)


def test_clients_need_no_private_ca(lab, pebble):
    root, variables = pebble
    assert trusting(lab, root) == []
    orderer = lab.host("lab-ops1")
    with load(lab):
        deploy(variables)
        try:
            wait_on_lab("the order", lambda: orderer.file("/var/lib/holdfast-acme/chain.pem").exists, 120)
        finally:
            print(orderer.check_output("journalctl -u holdfast-acme -n 40 --no-pager"))
        wait_on_lab("every edge has it", lambda: trusting(lab, root) == list("abcd"), 400)
    assert set(re.findall(r"changed=(\d+)", deploy(variables))) == {"0"}
    wait_on_lab(
        "it is monitored",
        lambda: len(query(lab, "lab-dr1", 'probe_ssl_earliest_cert_expiry{certificate="acme"}')) == 4,
        120,
    )


def test_runbooks_trust_the_acme_certificate_and_rotation_keeps_it(lab, pebble):
    root, variables = pebble
    runbook("rotate_certificates", renew="leaves", confirm="leaves", **variables)
    assert trusting(lab, root) == list("abcd")


def test_disabling_acme_restores_the_private_certificate(lab, pebble):
    deploy({})
    wait_until_ready(lab)
    assert trusting(lab, pebble[0]) == [] and trusting(lab, Path(lab.ca_file).read_text()) == list("abcd")
    assert not lab.host("lab-ops1").file("/etc/holdfast/acme").exists
