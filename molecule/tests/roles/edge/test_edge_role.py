"""Role edge, seen by a client: routing, TLS, a custom certificate and fencing."""

import socket
import ssl
from contextlib import closing
from http.client import HTTPSConnection

import pytest
import requests

from tests.support.authority import Given, pem
from tests.support.lab.ports import connects
from tests.support.programs import succeeded
from tests.support.waiting import last_answer

PORTS = {"cp": 5001, "ap": 5002}
NAME = "kv.example.net"
#: The HAProxy configuration of a fake app. It answers 200 on every path, so any refusal must come from the edge.
#: It claims the mode that a readiness check names in its Host header.
BACKEND = r"""
frontend app
  mode http
  timeout client 5s
  bind :8000
  http-request return status 200 content-type application/json lf-string "{\"mode\":\"%[hdr(host),field(1,.)]\"}"
"""


@pytest.fixture(scope="module")
def backend(host):
    image = host.docker("edge").inspect()["Config"]["Image"]
    aliases = " ".join(f"--network-alias app_{mode}_{number}" for mode in PORTS for number in (1, 2))
    script = f"echo '{BACKEND}' > /tmp/app.cfg && exec haproxy -n 100 -f /tmp/app.cfg"
    container = host.check_output(
        f"docker run --detach --network holdfast_default {aliases} --entrypoint sh {image} -c %s", script
    )
    yield
    host.check_output(f"docker rm --force {container}")


@pytest.fixture
def get(backend, address, ca_file, mode):
    def request(path: str, **options) -> requests.Response:
        with requests.Session() as session:
            session.trust_env = False
            return session.get(f"https://{address}:{PORTS[mode]}{path}", verify=str(ca_file), timeout=10, **options)

    assert last_answer(60, lambda: request("/health/zone").ok, bool)
    return request


def handshake(address: str, port: int, name: str | None, context: ssl.SSLContext) -> dict:
    """Returns the edge's certificate for the server name, after verifying it."""
    context.check_hostname = name is not None
    with (
        socket.create_connection((address, port), timeout=5) as plain,
        context.wrap_socket(plain, server_hostname=name) as secured,
    ):
        return secured.getpeercert()


def test_instances_share_the_load_and_the_cookie_pins_a_client(get, mode):
    both = {f"a-{mode}-1", f"a-{mode}-2"}
    assert (
        last_answer(30, lambda: {get("/read/key").cookies.get("HOLDFAST_REPLICA") for _ in range(4)}, both.__eq__)
        == both
    )
    for _ in range(5):
        response = get("/read/key", cookies={"HOLDFAST_REPLICA": f"a-{mode}-2"})
        assert response.ok and "Set-Cookie" not in response.headers


@pytest.mark.usefixtures("get")
@pytest.mark.parametrize("path", ["/metrics", "/circuit-breaker", "/%6detrics", "//metrics", "/./metrics"])
def test_internal_pages_are_not_forwarded(address, ca_file, mode, path):
    """Uses http.client, because the requests library would normalize the path."""
    with closing(
        HTTPSConnection(address, PORTS[mode], timeout=5, context=ssl.create_default_context(cafile=ca_file))
    ) as connection:
        connection.request("GET", path)
        assert connection.getresponse().status == 404


@pytest.mark.filterwarnings("ignore:ssl.TLSVersion:DeprecationWarning")
def test_certificate_is_from_the_private_ca_and_tls_1_2_is_the_minimum(address, ca_file, mode):
    with pytest.raises(ssl.SSLCertVerificationError):
        handshake(address, PORTS[mode], address, ssl.create_default_context())
    context = ssl.create_default_context(cafile=ca_file)
    context.set_ciphers("ALL:@SECLEVEL=0")  # otherwise the client would refuse TLS 1.1 before the edge does
    context.minimum_version, context.maximum_version = ssl.TLSVersion.TLSv1, ssl.TLSVersion.TLSv1_2
    handshake(address, PORTS[mode], address, context)
    context.maximum_version = ssl.TLSVersion.TLSv1_1
    with pytest.raises(ssl.SSLError, match="ALERT_PROTOCOL_VERSION"):
        handshake(address, PORTS[mode], address, context)


def test_custom_certificate_is_served_renewed_and_removed(host, address, ca_file, run_role, tmp_path):
    custom, key_file = Given(tmp_path, NAME), host.file("/etc/holdfast/edge/given/tls.key")
    public = ssl.create_default_context(cadata=pem(custom.root.certificate))

    def serials() -> set[int]:
        try:
            return {
                int(handshake(address, port, name, public)["serialNumber"], 16)
                for port in PORTS.values()
                for name in (NAME, None)
            }
        except ssl.SSLCertVerificationError:
            return set()  # HAProxy is still reloading

    def deploy(certificate) -> None:
        succeeded(run_role(**custom.variables))
        assert last_answer(30, serials, {certificate.serial_number}.__eq__) == {certificate.serial_number}

    try:
        deploy(custom.certificate)
        assert (key_file.uid, key_file.mode) == (10003, 0o400)
        # other edges connect with the host's name, and must still get the private CA's certificate
        for port in PORTS.values():
            handshake(address, port, "instance", ssl.create_default_context(cafile=ca_file))
        assert "changed=0" in succeeded(run_role(**custom.variables)).stdout
        renewed, key = custom.intermediate.issue([NAME])
        custom.write("certificate", pem(renewed) + pem(custom.intermediate.certificate))
        custom.write("key", pem(key))
        deploy(renewed)
    finally:
        succeeded(run_role())
    assert not key_file.exists


def test_fence_closes_the_ports_until_unfence(address, run_role):
    try:
        succeeded(run_role("fence"))
        assert not any(connects(address, port) for port in PORTS.values())
    finally:
        succeeded(run_role("unfence"))
    assert all(connects(address, port) for port in PORTS.values())
