"""Rotates the CA under load.

Checks the served certificates, and whether the old CA is still trusted.
"""

import shutil
from pathlib import Path

import pytest

from tests.support.lab.backed_up import back_up, with_nodes
from tests.support.lab.certificates import all_serials, renewed, serials
from tests.support.lab.rotations import killed, load, refused, runbook

CLIENT = "/etc/holdfast/tls/redis_node"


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
    with load(lab, figure="a new CA, stage `accept`"):
        runbook("rotate_certificates", renew="ca", stage="accept", confirm="accept")
    assert all_serials(lab) == before
    assert Path(lab.ca_file).read_text().count("BEGIN CERTIFICATE") == 2
    assert "NOAUTH" in ping_with_old_certificate(lab, old_ca), "control: the old certificate must work until stage=drop"


def test_use_stage_signs_with_the_new_ca(lab, old_ca):
    """The run is killed partway and resumed. Afterwards, clients that trust only the old CA can no longer connect."""
    before = all_serials(lab)
    with load(lab, figure="a new CA, stage `use`, interrupted once"):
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
    with load(lab, figure="a new CA, stage `drop`"):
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
