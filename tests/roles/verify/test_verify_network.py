"""Negative control for the checklist's TLS check of edges and registry: it detects obsolete protocols and ciphers."""

import socket
import ssl
import threading
import warnings

import pytest

from tests.support.authority import Authority, pem
from tests.support.role_modules import load_file

NAME = "edge.example.net"


def load_checks():
    return load_file("roles/verify/library/verify_network.py")


@pytest.fixture
def serve(tmp_path):
    """A function that starts a TLS server with the given settings, and returns the check's arguments."""
    authority = Authority("Test root")
    certificate, key = authority.issue([NAME])
    (tmp_path / "ca.pem").write_text(pem(authority.certificate))
    (tmp_path / "server.pem").write_text(pem(certificate) + pem(key))
    listeners = []

    def start(lowest: ssl.TLSVersion, ciphers: str) -> dict[str, object]:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(tmp_path / "server.pem")
        context.set_ciphers(ciphers)
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            context.minimum_version = lowest
        listener = socket.create_server(("127.0.0.1", 0))
        listeners.append(listener)

        def answer() -> None:
            while True:
                try:
                    link, _ = listener.accept()
                    context.wrap_socket(link, server_side=True).close()
                except ssl.SSLError:
                    continue
                except OSError:
                    return

        threading.Thread(target=answer, daemon=True).start()
        return {
            "address": "127.0.0.1",
            "ca_file": str(tmp_path / "ca.pem"),
            "server_name": NAME,
            "port": listener.getsockname()[1],
        }

    yield start
    for listener in listeners:
        listener.shutdown(socket.SHUT_RDWR)
        listener.close()


@pytest.mark.parametrize(
    ("lowest", "ciphers", "accepted"),
    [
        (ssl.TLSVersion.TLSv1_2, "ECDHE+AESGCM", []),
        (ssl.TLSVersion.TLSv1, "ALL:@SECLEVEL=0", ["TLS 1.0", "TLS 1.1", "CBC ciphers"]),
        (ssl.TLSVersion.TLSv1_1, "ALL:@SECLEVEL=0", ["TLS 1.1", "CBC ciphers"]),
        (ssl.TLSVersion.TLSv1_2, "ECDHE-ECDSA-AES128-SHA:ECDHE+AESGCM", ["CBC ciphers"]),
    ],
)
def test_obsolete_protocols_and_ciphers_are_reported(serve, lowest, ciphers, accepted):
    given = serve(lowest, ciphers)
    passed, output = load_checks().tls(given, [given["port"]])
    assert passed is not bool(accepted)
    assert [kind for kind in ("TLS 1.0", "TLS 1.1", "CBC ciphers") if f"accepts {kind}" in output] == accepted, output


def test_a_server_with_a_foreign_certificate_is_an_error(serve, tmp_path):
    given = serve(ssl.TLSVersion.TLSv1_2, "ECDHE+AESGCM")
    (tmp_path / "ca.pem").write_text(pem(Authority("Test root").certificate))
    with pytest.raises(ssl.SSLError):
        load_checks().tls(given, [given["port"]])
