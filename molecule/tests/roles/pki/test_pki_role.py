"""Role pki: the services' keys and certificates, their rotation, and the check for a different CA."""

import pytest

from tests.support.authority import Authority, pem
from tests.support.programs import succeeded

TLS = "/etc/holdfast/tls"
OWNERS = {"app": 10001, "edge": 10003}


def public_key(host, service: str) -> str:
    """Return the service's public key, after asserting that its certificate matches its private key."""
    key = host.check_output(f"openssl pkey -pubout -in {TLS}/{service}/tls.key")
    assert host.check_output(f"openssl x509 -noout -pubkey -in {TLS}/{service}/tls.crt") == key
    return key


@pytest.mark.parametrize("service", OWNERS)
def test_only_the_service_can_read_its_key(host, service):
    key = host.file(f"{TLS}/{service}/tls.key")
    assert (key.uid, key.mode) == (OWNERS[service], 0o400)


@pytest.mark.parametrize("service", OWNERS)
def test_certificate_is_valid_for_this_host_only(host, address, ca_file, service):
    assert host.file(f"{TLS}/{service}/ca.pem").content_string.strip() == ca_file.read_text().strip()
    verify = f"cd {TLS}/{service} && openssl verify -x509_strict -CAfile ca.pem"
    host.check_output(f"{verify} -purpose sslserver -verify_hostname instance -verify_ip {address} tls.crt")
    host.check_output(f"{verify} -purpose sslclient tls.crt")
    assert host.run(f"{verify} -verify_hostname another tls.crt").failed


def test_ca_key_is_encrypted_and_stays_on_the_control_machine(host, ca_file):
    assert "ENCRYPTED" in ca_file.with_suffix(".key").read_text()
    assert set(host.check_output("grep -rl 'PRIVATE KEY' /etc/holdfast").split()) == {
        f"{TLS}/{name}/tls.key" for name in OWNERS
    }


def test_renewal_is_scheduled_and_runs(host):
    timer = host.service("holdfast-certificates-renew.timer")
    assert timer.is_enabled and timer.is_running
    host.check_output("systemctl start holdfast-certificates-renew.service")


def test_rotation_gives_each_service_a_new_key(host, run_role):
    before = {public_key(host, service) for service in OWNERS}
    succeeded(run_role("renew"))
    assert len(before | {public_key(host, service) for service in OWNERS}) == 2 * len(OWNERS)


def test_a_different_ca_is_refused_before_any_change(host, run_role, tmp_path):
    authority, passphrase = Authority("Holdfast CA"), "a passphrase for one test"
    (tmp_path / "ca.pem").write_text(pem(authority.certificate))
    (tmp_path / "ca.key").write_text(pem(authority.key, passphrase))
    before = host.check_output(f"sha256sum {TLS}/*/*")
    done = run_role(
        pki_ca_file=f"{tmp_path}/ca.pem", pki_ca_key_file=f"{tmp_path}/ca.key", pki_ca_passphrase=passphrase
    )
    assert done.returncode == 2 and "pki_accepts_new_ca" in done.stdout and "changed=0" in done.stdout, done.stdout[
        -3000:
    ]
    assert host.check_output(f"sha256sum {TLS}/*/*") == before
