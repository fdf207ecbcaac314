"""Rotates the leaf certificates and then the CA under load.

Checks the served certificates, and whether the old CA is still trusted.
"""

import shutil
import socket
import ssl
from pathlib import Path

import pytest

from tests.support.lab.backed_up import back_up, with_nodes
from tests.support.lab.rotations import killed, load, refused, runbook
from tests.support.lab.watched import no_new_alerts

PORTS = {
    "lab-a1": [5001, 5002],
    "lab-b1": [5001, 5002],
    "lab-c1": [5001, 5002],
    "lab-dr1": [5001, 5002],
    "lab-ops1": [5000],
}
NODES = {"lab-a1": [6379], "lab-b1": [6379], "lab-c1": [6379], "lab-dr1": [6379, 6380, 6381]}
CLIENT = "/etc/holdfast/tls/redis_node"

pytestmark = pytest.mark.usefixtures("registry")


def trusted(lab, host: str, port: int, ca_file: str) -> str:
    """The serial number of the server's certificate; empty if it does not verify against this CA."""
    address = lab.hosts[host]["address"]
    context = ssl.create_default_context(cafile=ca_file)
    try:
        with (
            socket.create_connection((address, port), timeout=5) as plain,
            context.wrap_socket(plain, server_hostname=address) as link,
        ):
            return str(link.getpeercert()["serialNumber"])
    except ssl.SSLCertVerificationError:
        return ""


def nodes(lab) -> dict[str, str]:
    """Return each node's certificate serial number.

    Connects from another zone's host, because the firewall blocks the control machine.
    """
    seen = {}
    for host, ports in NODES.items():
        other = next(name for name in NODES if name != host)
        for port in ports:
            command = (
                f"openssl s_client -connect {lab.hosts[host]['address']}:{port} < /dev/null 2> /dev/null | openssl "
                "x509 -noout -serial"
            )
            seen[f"{host}:{port}"] = lab.host(other).check_output(command).strip().partition("=")[2]
    return seen


def serials(lab, ca_file: str | None = None) -> dict[str, str]:
    return {
        f"{host}:{port}": trusted(lab, host, port, ca_file or lab.ca_file)
        for host, ports in PORTS.items()
        for port in ports
    }


def all_serials(lab) -> dict[str, str]:
    return serials(lab) | nodes(lab)


def started(lab) -> dict[str, str]:
    """The containers' start times, to check that a rotation restarts none."""
    command = "docker ps --quiet | xargs docker inspect --format '{{.Name}} {{.State.StartedAt}}'"
    return {host: "\n".join(sorted(lab.host(host).check_output(command).splitlines())) for host in NODES}


def renewed(before: dict[str, str], after: dict[str, str]) -> bool:
    return before.keys() == after.keys() and "" not in after.values() and not set(before.values()) & set(after.values())


def test_leaf_certificates_are_renewed_without_restarting_a_container(lab):
    before, since = all_serials(lab), started(lab)
    with load(lab), no_new_alerts(lab):
        runbook("rotate_certificates", renew="leaves", confirm="leaves")
    assert renewed(before, all_serials(lab))
    assert started(lab) == since


@pytest.fixture(scope="module")
def old_ca(lab, tmp_path_factory) -> Path:
    """A directory with the old CA's certificate, and a Redis client certificate and key that it signed."""
    place = tmp_path_factory.mktemp("old")
    shutil.copy(lab.ca_file, place / "ca.pem")
    for name in ("tls.crt", "tls.key"):
        (place / name).write_text(lab.host("lab-a1").check_output(f"cat {CLIENT}/{name}") + "\n")
    return place


def ping_with_old_certificate(lab, old: Path) -> str:
    """Send PING to a node from another host with the old client certificate.

    NOAUTH in the result means that TLS accepted it.
    """
    host, address = lab.host("lab-b1"), lab.hosts["lab-a1"]["address"]
    host.check_output("install -d -m 700 /run/old")
    for name in ("tls.crt", "tls.key"):
        host.check_output(f"cat > /run/old/{name} <<'END'\n{(old / name).read_text()}\nEND")
    certificate = "-cert /run/old/tls.crt -key /run/old/tls.key"
    done = host.run(
        f"(printf 'PING\\r\\n'; sleep 1) | timeout 5 openssl s_client -quiet {certificate} -connect {address}:6379"
    )
    host.check_output("rm -r /run/old")
    return done.stdout + done.stderr


def test_ca_rotation_refuses_stages_out_of_order(old_ca):
    for stage in ("use", "drop"):
        assert "stage=accept" in refused("rotate_certificates", renew="ca", stage=stage, confirm=stage)


def test_accept_stage_trusts_both_cas(lab, old_ca):
    before = all_serials(lab)
    with load(lab):
        runbook("rotate_certificates", renew="ca", stage="accept", confirm="accept")
    assert all_serials(lab) == before
    assert Path(lab.ca_file).read_text().count("BEGIN CERTIFICATE") == 2
    assert "NOAUTH" in ping_with_old_certificate(lab, old_ca), "control: the old certificate must work until stage=drop"


def test_use_stage_signs_with_the_new_ca(lab, old_ca):
    """The run is killed partway and resumed. Afterwards, clients that trust only the old CA can no longer connect."""
    before = all_serials(lab)
    with load(lab):
        killed(
            "rotate_certificates", at="Switch to the new keys and certificates", renew="ca", stage="use", confirm="use"
        )
        runbook("rotate_certificates", renew="ca", stage="use", confirm="use")
    assert renewed(before, all_serials(lab))
    assert set(serials(lab, str(old_ca / "ca.pem")).values()) == {""}
    assert "NOAUTH" in ping_with_old_certificate(lab, old_ca), (
        "client certificates from the old CA must still be accepted"
    )


def test_drop_stage_rejects_the_old_ca(lab, old_ca):
    before = all_serials(lab)
    with load(lab):
        runbook("rotate_certificates", renew="ca", stage="drop", confirm="drop")
    assert all_serials(lab) == before
    assert (
        Path(lab.ca_file).read_text().count("BEGIN CERTIFICATE") == 1
        and not (Path(lab.ca_file).parent / "rotation").exists()
    )
    output = ping_with_old_certificate(lab, old_ca)
    assert "NOAUTH" not in output and "unknown ca" in output, output


def test_backups_and_audit_logs_are_uploaded_with_the_new_ca(lab):
    back_up(lab, with_nodes(lab))
    for name in lab.hosts:
        lab.host(name).check_output("timeout 120 systemctl start holdfast-logs-archive")
