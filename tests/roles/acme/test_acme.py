"""ACME end to end, from the order to the edge: dehydrated, pebble, two gdnsd servers, BIND as the CA's resolver, and
HAProxy.
"""

import contextlib
import http.server
import json
import os
import shutil
import socket
import ssl
import threading
import urllib.request

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.serialization import load_pem_private_key

from tests.support.authority import Authority, pem
from tests.support.certificate_hosts import PASSPHRASE, Fleet
from tests.support.local_servers import free_port
from tests.support.programs import succeeded, write_program
from tests.support.role_rendering import render
from tests.support.waiting import wait_for

pytestmark = pytest.mark.long
DOMAIN = "kv.example.net"
NAMES = [f"cp.{DOMAIN}", f"ap.{DOMAIN}"]
#: BIND's configuration as the CA's resolver, with a local root zone. It knows only the second name server, so every
#: challenge must follow the delegation to the first.
RESOLVER = """
options {{ directory "{place}"; pid-file none; session-keyfile none;
  listen-on port {port} {{ 127.0.0.1; }}; listen-on-v6 {{ none; }};
  port {port}; dnssec-validation no; max-cache-ttl 0; max-ncache-ttl 0; }};
controls {{ }};
zone "." {{ type primary; file "root.zone"; }};
zone "{domain}" {{ type static-stub; server-addresses {{ {second}; }}; }};
"""
ROOT_ZONE = f"$TTL 1\n. SOA ns. root. 1 1 1 1 1\n. NS ns.\nns. A 127.0.0.1\n{DOMAIN}. NS ns.\n"


class Setup(Fleet):
    """Three hosts: a1 is the first name server and orders certificates, b1 is the second name server, and c1 runs the
    edge.
    """

    def start(self) -> None:
        self.dns_port, self.authority = free_port(), Authority("ACME server")
        (self.place / "server.pem").write_text("".join(map(pem, self.authority.issue(["127.0.0.1"]))))
        (self.place / "server-ca.pem").write_text(pem(self.authority.certificate))
        a1, b1, _ = self.hosts
        self.start_name_server(a1, "")
        self.start_name_server(b1, f"ns1.{DOMAIN}")
        (self.place / "root.zone").write_text(ROOT_ZONE)
        (self.place / "named.conf").write_text(
            RESOLVER.format(place=self.place, port=self.dns_port, domain=DOMAIN, second=b1.address)
        )
        a1.start("named", "named", "-g", "-4", "-n1", "-c", self.place / "named.conf", port=self.dns_port)
        (a1.root / "var/lib/holdfast-acme").mkdir()
        for host in self.hosts:
            host.env |= {
                "CURL_CA_BUNDLE": f"{self.place}/server-ca.pem",
                "SSL_CERT_FILE": f"{self.place}/roots.pem",
                "no_proxy": "*",
            }
        self.url = self.start_pebble()

    def start_name_server(self, host, challenge_server: str) -> None:
        directory = host.root / "gdnsd"
        (directory / "zones").mkdir(parents=True)
        given = {
            "dns_failover_domain": DOMAIN,
            "dns_failover_bind_address": (
                f'"{host.address}:{self.dns_port}"\n run_dir => {directory}\n state_dir => {directory}'
            ),
            "dns_failover_name_servers": [
                {"name": f"ns{n}.{DOMAIN}", "address": self.hosts[n - 1].address} for n in (1, 2)
            ],
            "dns_failover_regions": {"east": [{"zone": "a", "address": "127.0.0.1", "address6": "::1"}]},
            "dns_failover_challenge_server": challenge_server,
        }
        for template, name in (("config", "config"), ("zone", f"zones/{DOMAIN}")):
            text = render("dns_failover", template, **given)
            (directory / name).write_text(
                text.replace("@epoch@", "1").replace("@region@", "east").replace("/run/holdfast-dns", str(directory))
            )
        write_program(host.root / "bin/gdnsdctl", f'#!/bin/sh\nexec {shutil.which("gdnsdctl")} -c {directory} "$@"\n')
        host.start("gdnsd", "gdnsd", "-c", directory, "start", port=self.dns_port, address=host.address)

    def start_pebble(self, **settings: object) -> str:
        port, admin, a1 = free_port(), free_port(), self.hosts[0]
        settings |= {"listenAddress": f"127.0.0.1:{port}", "managementListenAddress": f"127.0.0.1:{admin}"}
        settings |= dict.fromkeys(("certificate", "privateKey"), f"{self.place}/server.pem")
        (self.place / "pebble.json").write_text(json.dumps({"pebble": settings}))
        a1.env |= {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0", "PEBBLE_AUTHZREUSE": "0"}
        a1.start(
            f"pebble{port}",
            "pebble",
            "-config",
            self.place / "pebble.json",
            "-dnsserver",
            f"127.0.0.1:{self.dns_port}",
            port=admin,
        )
        tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.place / "server-ca.pem"))
        with (self.place / "roots.pem").open("ab") as roots:
            roots.write(
                urllib.request.build_opener(tls, urllib.request.ProxyHandler({}))
                .open(f"https://127.0.0.1:{admin}/roots/0")
                .read()
            )
        return f"https://127.0.0.1:{port}/dir"

    def deploy(self, *entries: str, **options) -> str:
        given = {
            "acme_directory_url": self.url,
            "acme_names": NAMES,
            "pki_public_names": NAMES,
            "acme_key_passphrase": PASSPHRASE,
        }
        given |= {"acme_key_file": f"{self.place}/acme.key", "acme_orders_here": "{{ inventory_hostname == 'a1' }}"}
        return self.play(*entries, **given | options)

    def order(self):
        return self.hosts[0].run("holdfast-acme")

    def use_server(self, url: str) -> None:
        self.deploy("acme/main", limit="a1", acme_directory_url=url)

    def served(self, name: str, trust: str = "roots.pem") -> x509.Certificate | None:
        """Return the edge's certificate, or None if a client that trusts only `trust` rejects it."""
        context = ssl.create_default_context(cafile=self.place / trust)
        with (
            contextlib.suppress(ssl.SSLCertVerificationError),
            socket.create_connection(("127.0.0.1", self.edge), 10) as plain,
        ):
            with context.wrap_socket(plain, server_hostname=name) as link:
                return x509.load_der_x509_certificate(link.getpeercert(binary_form=True))
        return None

    def delivered(self) -> x509.Certificate:
        """Run renewal on the edge's host, wait until the edge presents the last ordered certificate, and return that
        certificate.
        """
        ordered = x509.load_pem_x509_certificate(self.chain.read_bytes())
        assert self.hosts[2].renew() == set()
        wait_for(
            "the edge serves the ordered certificate",
            lambda: all(self.served(name) == ordered for name in NAMES),
            logs=[self.hosts[2].root / "edge.log"],
        )
        return ordered


@pytest.fixture(scope="module")
def acme(tmp_path_factory):
    setup = Setup(tmp_path_factory.mktemp("acme"))
    setup.chain = setup.hosts[0].root / "var/lib/holdfast-acme/chain.pem"
    with setup.running:
        setup.start()
        names = ["DNS:{{ inventory_hostname }}", "IP:127.0.0.1", *(f"DNS:{name}" for name in NAMES)]
        setup.deploy("pki/ca", "acme/key", "pki/main", "acme/edge", "acme/main", pki_subject_alternative_names=names)
        for host in setup.hosts[:2]:
            host.distribute()
        setup.edge = setup.hosts[2].start_edge(edge_acme_names=NAMES)
        yield setup


def test_the_edge_serves_the_first_ordered_certificate(acme):
    a1, _, c1 = acme.hosts
    assert c1.renew() == {"public"} and acme.served(NAMES[0]) is None
    assert acme.served(NAMES[0], "ca.pem") == c1.certificate(), "the edge must use the private CA until the first order"
    succeeded(acme.order())
    first = acme.delivered()
    assert acme.served("c1", "ca.pem") == acme.served("127.0.0.1", "ca.pem") == c1.certificate(), (
        "other names must use the private CA"
    )
    assert a1.renew() == set() and (a1.root / "etc/holdfast/edge/public/public.pem").stat().st_mode & 0o777 == 0o400
    assert succeeded(acme.order()).stdout == "" and acme.delivered() == first, "a fresh certificate must not be renewed"
    assert acme.deploy("acme/key", "acme/edge", "acme/main").count("changed=0 ") == 3


def test_the_certificate_is_renewed_at_half_its_lifetime(acme):
    first, clock = acme.delivered(), acme.hosts[0].root / "bin/date"
    half = int(first.not_valid_before_utc.timestamp() + first.not_valid_after_utc.timestamp()) // 2
    for now, renewed in ((half - 60, False), (half + 60, True)):
        write_program(
            clock, f'#!/bin/sh\nif [ "$*" = +%s ]; then echo {now}; else exec {shutil.which("date")} "$@"; fi\n'
        )
        succeeded(acme.order())
        assert (acme.delivered() != first) == renewed
    clock.unlink()


class RateLimited(http.server.BaseHTTPRequestHandler):
    """Pebble has no rate limits. This server accepts an account and refuses every order as RFC 8555 describes."""

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        url, limited = f"https://127.0.0.1:{self.server.server_port}", self.path == "/newOrder"
        self.send_response(429 if limited else 200)
        self.send_header("Replay-Nonce", "nonce")
        self.send_header("Location", f"{url}/account/1")
        self.end_headers()
        directory = {name: f"{url}/{name}" for name in ("newNonce", "newAccount", "newOrder", "revokeCert")}
        if self.command != "HEAD":
            self.wfile.write(
                json.dumps({"type": "urn:ietf:params:acme:error:rateLimited"} if limited else directory).encode()
            )

    do_GET = do_HEAD = do_POST  # noqa: N815

    def log_message(self, *_: object) -> None:
        pass


def test_a_rejected_or_rate_limited_order_keeps_the_current_certificate(acme):
    before = acme.delivered()
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(acme.place / "server.pem")
    with http.server.HTTPServer(("127.0.0.1", 0), RateLimited) as limiter:
        limiter.socket = context.wrap_socket(limiter.socket, server_side=True)
        threading.Thread(target=limiter.serve_forever, daemon=True).start()
        urls = {
            "rateLimited": f"https://127.0.0.1:{limiter.server_port}/dir",
            "rejectedIdentifier": acme.start_pebble(domainBlocklist=NAMES),
        }
        for error, url in urls.items():
            acme.use_server(url)
            done = acme.order()
            assert done.returncode != 0 and error in done.stderr and acme.delivered() == before, done.stderr
        limiter.shutdown()
    acme.use_server(acme.url)


def test_a_chain_that_clients_would_reject_is_not_installed(acme):
    before, good, c1 = acme.delivered(), acme.chain.read_text(), acme.hosts[2]
    key = load_pem_private_key((acme.place / "acme.key").read_bytes(), PASSPHRASE.encode())
    trusted = Authority("Trusted")
    with (acme.place / "roots.pem").open("a") as roots:
        roots.write(pem(trusted.certificate))
    wrong = [
        trusted.issue(NAMES),
        trusted.issue(NAMES[:1], key=key),
        trusted.issue(NAMES, -1, key),
        Authority("Other").issue(NAMES, key=key),
    ]
    for text in [*(pem(certificate) for certificate, _ in wrong), "not a certificate"]:
        acme.chain.write_text(text)
        assert c1.renew() == {"public"} and acme.served(NAMES[0]) == before
    acme.chain.write_text(pem(trusted.issue(NAMES, key=key)[0]))
    assert acme.delivered() != before, "control: a valid chain must be installed"
    acme.chain.write_text(good)


def test_a_restored_certificate_serves_until_an_order_succeeds(acme, monkeypatch):
    before, chain, c1 = acme.delivered(), acme.chain.read_text(), acme.hosts[2]
    monkeypatch.setenv("SSL_CERT_FILE", c1.env["SSL_CERT_FILE"])
    shutil.rmtree(acme.chain.parent)
    (c1.root / "etc/holdfast/edge/public/public.pem").unlink()
    with pytest.raises(AssertionError, match="systemctl start holdfast-acme"):
        acme.deploy("acme/verify", limit="c1")
    acme.deploy("acme/restore", limit="a1", acme_restored_chain=chain)
    assert acme.delivered() == before
    assert f"public_start_timestamp_seconds {before.not_valid_before_utc.timestamp():.0f}" in c1.metrics()
    acme.deploy("acme/verify", limit="c1")
    succeeded(acme.order())
    acme.deploy("acme/restore", limit="a1", acme_restored_chain=chain)
    assert acme.delivered() != before


def test_the_timer_backs_off_except_in_the_first_day_without_a_certificate(acme, monkeypatch):
    a1 = acme.hosts[0]

    def reaches_the_server(trigger: str = "holdfast-acme.timer") -> bool:
        monkeypatch.setitem(a1.env, "TRIGGER_UNIT", trigger)
        logged = [log.read_text() for log in a1.root.glob("pebble*.log")]
        done = acme.order()
        assert done.returncode != 0 and "rejectedIdentifier" in done.stderr, done.stderr
        return logged != [log.read_text() for log in a1.root.glob("pebble*.log")]

    succeeded(acme.order())
    acme.use_server(acme.start_pebble(domainBlocklist=NAMES))
    assert reaches_the_server() and not reaches_the_server() and reaches_the_server(trigger="")
    os.utime(acme.chain.with_name("attempted"), (0, 0))
    assert reaches_the_server() and not reaches_the_server()
    acme.chain.unlink()
    assert reaches_the_server() and reaches_the_server()
    for file in acme.chain.parent.iterdir():
        os.utime(file, (0, 0))
    assert reaches_the_server() and not reaches_the_server()
    acme.use_server(acme.url)
    succeeded(acme.order())


def test_a_new_key_is_used_only_once_its_certificate_is_issued(acme):
    before = acme.delivered()
    (acme.place / "acme.key").unlink()
    acme.deploy("acme/key", "acme/edge", "acme/main")
    assert acme.hosts[2].renew() == {"public"} and acme.served(NAMES[0]) == before
    succeeded(acme.order())
    assert acme.delivered().public_key() != before.public_key()
