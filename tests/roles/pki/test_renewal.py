"""Hosts renew their certificates from the distributors.

Role pki sets them up; the programs then run without Ansible.
"""

import json
import re
import shutil
import socket
import ssl
import threading
import time
import urllib.request
from datetime import UTC, datetime, timedelta

import pytest
from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from holdfast_ops.pki import signing

from tests.support.authority import Authority, pem
from tests.support.certificate_hosts import DAY, PASSPHRASE, Fleet
from tests.support.waiting import wait_for

pytestmark = pytest.mark.root  # the role gives its files to root

SERVICES = [{"name": name, "owner": 0} for name in ("edge", "redis_node")]


@pytest.fixture(scope="module")
def deployed(tmp_path_factory) -> Fleet:
    fleet = Fleet(tmp_path_factory.mktemp("deployed"))
    fleet.play("pki/ca", "pki/main", pki_certificates=SERVICES)
    return fleet


@pytest.fixture
def fleet(deployed, tmp_path):
    fleet = Fleet(tmp_path, copy_of=deployed)
    with fleet.running:
        yield fleet


def play(fleet: Fleet, *entries: str, **options) -> str:
    return fleet.play(*entries, **{"pki_certificates": SERVICES} | options)


def on_day(fleet: Fleet, day: float) -> None:
    for host in fleet.hosts:
        host.set_clock(day)


def days_left(certificate: x509.Certificate) -> int:
    return round((certificate.not_valid_after_utc - datetime.now(UTC)) / timedelta(days=1))


def gauge_days(host, name: str) -> int:
    return round((int(re.search(rf"_{name}_timestamp_seconds (\d+)", host.metrics())[1]) - time.time()) / DAY)


def signed(fleet: Fleet, host, service: str = "edge", days_ago: float = 0, key_of=None, ca=None, request=None) -> str:
    """Sign a certificate with the role's own code. `request` overrides fields of the host's usual request."""
    authority = signing.Authority(
        {"ca_file": fleet.place / "ca.pem", "ca_key_file": fleet.place / "ca.key", "ca_passphrase": PASSPHRASE}
    )
    if ca:
        authority.certificate, authority.key = ca.certificate, ca.key
    key = (
        (key_of or host)
        .certificate(service)
        .public_key()
        .public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
        .decode()
    )
    usual = {
        "host": host.name,
        "names": [f"DNS:{host.name}", "IP:127.0.0.1"],
        "lifetime": 90 * DAY,
        "public_keys": {service: key},
    }
    return pem(authority.sign(usual | (request or {}), service, int(time.time() - days_ago * DAY)))


def served(port: int, host, client: str = "") -> x509.Certificate:
    context = ssl.create_default_context(cafile=host.tls / "edge/ca.pem")
    context.verify_flags |= ssl.VERIFY_X509_STRICT  # the default since Python 3.13
    if client:
        context.load_cert_chain(host.tls / client / "tls.crt", host.tls / client / "tls.key")
    with (
        socket.create_connection(("127.0.0.1", port), 10) as plain,
        context.wrap_socket(plain, server_hostname=host.name) as link,
    ):
        link.sendall(b"PING\r\n" if client else b"GET /none HTTP/1.1\r\nHost: a\r\n\r\n")
        assert link.recv(100).startswith(b"+PONG" if client else b"HTTP/1.1 404")
        return x509.load_der_x509_certificate(link.getpeercert(binary_form=True))


def test_no_host_has_the_ca_key_or_its_own_future_certificates(deployed):
    for host in deployed.hosts:
        assert {path.stem for path in host.store.iterdir()} == {"a1", "b1", "c1"} - {host.name}
        keys = {path for path in host.root.rglob("*") if path.is_file() and b"PRIVATE KEY" in path.read_bytes()}
        assert keys == {host.tls / service["name"] / "tls.key" for service in SERVICES}
    ca = x509.load_pem_x509_certificate((deployed.place / "ca.pem").read_bytes())
    for certificate in (ca, deployed.hosts[0].certificate()):
        assert certificate.not_valid_before_utc < datetime.now(UTC) - timedelta(minutes=55), "backdated"


def test_one_distributor_is_enough_to_renew_for_two_years(fleet):
    """Between days 31 and 700 the host is off, and its certificate expires."""
    a1, b1, _ = fleet.hosts
    b1.distribute()
    for day, expires in ((29, 90), (31, 120), (700, 750)):
        on_day(fleet, day)
        assert a1.renew() == set() and days_left(a1.certificate()) == days_left(a1.certificate("redis_node")) == expires
    assert (gauge_days(a1, "supply_end"), gauge_days(a1, "ca_end")) == (750, 1825)


def test_a_distributor_does_not_serve_future_certificates(fleet):
    b1 = fleet.hosts[1]
    b1.distribute()
    get = urllib.request.build_opener(urllib.request.ProxyHandler({})).open
    answer = get(f"http://{b1.address}:{fleet.port}/a1").read().decode().replace("\\n", "\n")
    assert [days_left(one) for one in x509.load_pem_x509_certificates(answer.encode())] == [90, 90]
    for path in ("b1", "a1.json", "../holdfast-certificates/a1", ""):
        with pytest.raises(urllib.error.HTTPError, match="404"):
            get(f"http://{b1.address}:{fleet.port}/{path}")


def test_a_wrong_certificate_is_refused_and_reported(fleet):
    a1, b1, c1 = fleet.hosts
    b1.distribute()
    before, file = a1.certificate(), b1.store / "a1.json"
    supply = json.loads(file.read_text())

    def offer(text: str) -> set[str]:
        supply["series"]["edge"] = [[0, text]]
        file.write_text(json.dumps(supply))
        return a1.renew()

    wrong = [{"key_of": c1}, {"ca": Authority("Holdfast CA")}]
    wrong += [{"request": one} for one in ({"names": ["DNS:c1"]}, {"host": "c1"}, {"lifetime": 900 * DAY})]
    for text in [*(signed(fleet, a1, days_ago=-0.5, **one) for one in wrong), "not a certificate"]:
        assert offer(text) == {"mismatch"} and a1.certificate() == before
    assert offer(signed(fleet, a1, days_ago=-0.5)) == set() and a1.certificate() != before, (
        "control: a valid one is installed"
    )


@pytest.mark.parametrize(("own", "distributor"), [(0, 31), (-400, 0), (400, 0), (31, -400)])
def test_clock_skew_is_reported_and_the_certificate_is_not_replaced(fleet, own, distributor):
    a1, b1, _ = fleet.hosts
    b1.distribute()
    a1.set_clock(own)
    b1.set_clock(distributor)
    assert a1.renew() == {"clock"} and days_left(a1.certificate()) == 90


def test_without_any_distributor_the_host_keeps_its_certificates(fleet):
    on_day(fleet, 31)
    assert fleet.hosts[0].renew() == {"unreachable"} and days_left(fleet.hosts[0].certificate()) == 90


def test_services_that_started_with_expired_certificates_recover(fleet):
    a1, b1, _ = fleet.hosts
    for service in ("edge", "redis_node"):
        (a1.tls / service / "tls.crt").write_text(signed(fleet, a1, service, days_ago=100))
    edge, node = a1.start_edge(), a1.start_node()
    with pytest.raises(ssl.SSLCertVerificationError, match="expired"):
        served(edge, a1)
    assert "certificate verify failed" in a1.redis("ping")
    b1.distribute()
    assert a1.renew() == set()
    assert served(node, a1, "redis_node") == a1.certificate("redis_node")
    wait_for(
        "the old worker exits",
        lambda: "Former worker" in (a1.root / "edge.log").read_text(),
        logs=[a1.root / "edge.log"],
    )
    assert served(edge, a1) == a1.certificate()
    assert a1.run("holdfast-certificates-load").stdout == "" and not a1.systemctl.calls, "no service may restart"


def test_a_certificate_with_a_mismatched_key_is_not_installed_for_any_daemon(fleet):
    a1, b1, _ = fleet.hosts
    copies = shutil.copytree(a1.tls / "edge", a1.root / "etc/docker/registry")
    shutil.copytree(b1.tls / "edge", a1.tls / "registry")
    shutil.copy(a1.tls / "redis_node/tls.key", a1.tls / "registry")
    b1.distribute()
    assert a1.renew() == {"reload"} and (copies / "tls.crt").read_text() == (a1.tls / "edge/tls.crt").read_text()
    shutil.copy(b1.tls / "edge/tls.key", a1.tls / "registry")
    assert a1.renew() == set() and (copies / "tls.crt").read_text() == (b1.tls / "edge/tls.crt").read_text()
    assert (copies / "tls.key").stat().st_mode & 0o777 == 0o400
    assert a1.systemctl.called() == ["try-restart docker-registry"]


def test_a_long_host_name_is_truncated_in_the_common_name(fleet):
    name = ".".join(["a-very-long-label-of-a-name"] * 9)
    certificate = x509.load_pem_x509_certificate(
        signed(fleet, fleet.hosts[0], request={"host": name, "names": [f"DNS:{name}"]}).encode()
    )
    assert certificate.subject.rfc4514_string() == f"CN=edge.{name}"[:67]


@pytest.mark.long
def test_a_later_run_changes_only_what_the_inventory_changed(fleet):
    a1, b1, c1 = fleet.hosts
    b1.distribute()
    (a1.tls / "edge/tls.crt").write_text(signed(fleet, a1, days_ago=20))
    for check in (True, False):
        assert play(fleet, "pki/main", check=check).count("changed=0 ") == 3
    play(fleet, "pki/main", limit="b1")
    assert (b1.store / "a1.json").exists(), "certificates for a host outside --limit must be kept"
    play(fleet, "pki/main", limit="a1", pki_subject_alternative_names=["DNS:other"])
    assert a1.renew() == {"mismatch"}

    two = [{"name": host.name, "address": host.address} for host in (a1, b1)]
    play(fleet, "pki/main", pki_hosts=["b1", "c1"], limit="b1,c1", pki_distributors=two)
    on_day(fleet, 31)
    assert a1.renew() == {"mismatch"} and days_left(a1.certificate()) == 90, (
        "a removed host must get no new certificate"
    )
    assert c1.renew() == set() and days_left(c1.certificate()) == 120
    assert list(c1.store.iterdir()) == [], "a former distributor must delete its stored certificates"


@pytest.mark.long
def test_leaf_and_ca_rotation_both_replace_the_presigned_certificates(fleet):
    a1, b1, _ = fleet.hosts
    b1.distribute()
    old_ca = x509.load_pem_x509_certificate((fleet.place / "ca.pem").read_bytes())
    for stages in ([], ["accept", "use"]):
        before = a1.certificate()
        for stage in stages:
            play(fleet, "pki/ca_stage", "pki/trust", stage=stage)
        play(fleet, "pki/renew", "pki/supply")
        on_day(fleet, 31)
        assert (
            a1.renew() == set()
            and days_left(a1.certificate()) == 120
            and a1.certificate().public_key() != before.public_key()
        )
    play(fleet, "pki/ca_stage", "pki/trust", stage="drop")
    on_day(fleet, 61)
    assert a1.renew() == set() and days_left(a1.certificate()) == 150
    with pytest.raises(InvalidSignature):
        a1.certificate().verify_directly_issued_by(old_ca)


@pytest.mark.long
def test_no_certificate_outlives_the_ca(tmp_path):
    fleet = Fleet(tmp_path)
    fleet.play("pki/main", check=True)
    fleet.play("pki/ca", "pki/main", pki_ca_days=40)
    assert fleet.play("pki/main").count("changed=0 ") == 3
    with fleet.running:
        fleet.hosts[1].distribute()
        a1 = fleet.hosts[0]
        assert (
            a1.renew() == set()
            and days_left(a1.certificate()) == gauge_days(a1, "supply_end") == gauge_days(a1, "ca_end") == 40
        )


@pytest.mark.long
def test_no_connection_fails_during_four_real_time_renewals(fleet):
    a1, b1, c1 = fleet.hosts
    play(fleet, "pki/main", pki_certificate_days=24 / DAY, pki_renew_before_days=20 / DAY)
    c1.distribute()
    assert a1.renew() == b1.renew() == set()
    edge, node = a1.start_edge(), a1.start_node()
    b1.start_node("--replicaof", "127.0.0.1", str(node))
    wait_for(
        "the replica is linked",
        lambda: "master_link_status:up" in b1.redis("info", "replication"),
        logs=[b1.root / "db_g1.log"],
    )
    seen, failures, over = {edge: set(), node: set()}, [], threading.Event()

    def connect(port: int, client: str) -> None:
        while not over.wait(0.02):
            try:
                seen[port].add(served(port, a1, client))
            except (OSError, AssertionError) as error:
                failures.append((client, error))

    clients = [threading.Thread(target=connect, args=pair) for pair in ((edge, ""), (node, "redis_node"))]
    for client in clients:
        client.start()
    try:
        first = a1.certificate()
        expired = lambda: first.not_valid_after_utc < datetime.now(UTC)  # noqa: E731
        wait_for(
            "several renewals pass",
            lambda: a1.renew() or b1.renew() or (expired() and min(map(len, seen.values())) > 4),
            seconds=120,
        )
    finally:
        over.set()
        for client in clients:
            client.join()
    assert failures == [] and min(map(len, seen.values())) > 4
    assert "sync_full:1\n" in a1.redis("info", "stats") and "sync_partial_ok:0\n" in a1.redis("info", "stats"), (
        "the replica resynced"
    )
    assert a1.redis("client", "kill", "type", "replica") == "1" and a1.redis("set", "after", "all") == "OK"
    wait_for("the write replicates", lambda: b1.redis("get", "after") == "all", logs=[b1.root / "db_g1.log"])
