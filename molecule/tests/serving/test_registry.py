"""The registry requires modern TLS and a password, even from a machine that its firewall admits."""

import socket
import ssl
import warnings

import pytest
import requests

OLD = {
    "TLS 1.0": (ssl.TLSVersion.TLSv1, ssl.TLSVersion.TLSv1, "ALL:@SECLEVEL=0"),
    "TLS 1.1": (ssl.TLSVersion.TLSv1_1, ssl.TLSVersion.TLSv1_1, "ALL:@SECLEVEL=0"),
    "CBC ciphers": (
        ssl.TLSVersion.TLSv1_2,
        ssl.TLSVersion.TLSv1_2,
        "ECDHE-ECDSA-AES128-SHA:ECDHE-ECDSA-AES256-SHA:AES128-SHA:@SECLEVEL=0",
    ),
}


def handshake(registry, context: ssl.SSLContext) -> str:
    with (
        socket.create_connection(registry, timeout=5) as plain,
        context.wrap_socket(plain, server_hostname=registry[0]) as secured,
    ):
        return str(secured.version())


def test_a_client_that_trusts_the_ca_gets_tls_1_2_and_1_3(lab, registry):
    context = lab.tls_context()
    assert handshake(registry, context) == "TLSv1.3"
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    assert handshake(registry, context) == "TLSv1.2"


def test_client_without_the_ca_fails_verification(registry):
    with pytest.raises(ssl.SSLCertVerificationError):
        handshake(registry, ssl.create_default_context())


@pytest.mark.parametrize("kind", OLD)
def test_registry_refuses_old_tls_versions_and_ciphers(registry, kind):
    lowest, highest, ciphers = OLD[kind]
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_ciphers(ciphers)
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        context.minimum_version, context.maximum_version = lowest, highest
    with pytest.raises(ssl.SSLError, match=r"(?i)alert"):
        handshake(registry, context)


def test_registry_requires_tls_and_a_password(lab, registry):
    address, port = registry
    assert requests.get(f"http://{address}:{port}/v2/", timeout=5).status_code == 400
    client = lab.client(None)
    assert client.get(f"https://{address}:{port}/v2/_catalog", timeout=5).status_code == 401
    assert client.get(f"https://{address}:{port}/v2/_catalog", auth=("holdfast", "wrong"), timeout=5).status_code == 401
