"""Simulates a year of unattended renewals in 15 minutes, with four-minute certificates.

Each test can be rerun alone on the same lab.
"""

import contextlib
import ssl
import subprocess
import threading
import time
import uuid
from collections.abc import Iterator
from pathlib import Path

import pytest
from cryptography import x509

from tests.support.lab.backed_up import nodes, with_nodes
from tests.support.lab.clients import play, wait_until_ready
from tests.support.lab.pager import Pager
from tests.support.lab.regions import start_hosts
from tests.support.lab.rotations import load
from tests.support.lab.watched import ACCESS, query
from tests.support.programs import succeeded
from tests.support.waiting import wait_on_lab

LIFETIME, RENEW_BEFORE = 240, 150
#: host_networks includes the admin network, so that this machine can read the registry's certificate even after that
#: host reboots.
SETTINGS = {"backup_aof_minutes": 2, "host_networks": "{{ host_addresses + firewall_admin_networks }}"}
SHORT = {"pki_certificate_days": LIFETIME / 86400, "pki_renew_before_days": RENEW_BEFORE / 86400}
#: Hosts by their part in the test: STEADY hosts stay up, and REBOOTED is powered off until its certificates expire.
#: LOST is the monitor that goes down; it also distributes certificates. SURVIVOR is the other monitor.
STEADY, REBOOTED, LOST, SURVIVOR = ("lab-a1", "lab-b1", "lab-dr1"), "lab-c1", "lab-ops1", "lab-dr1"


def step(text: str) -> None:
    print(f"{time.strftime('%H:%M:%S')} {text}", flush=True)


def presented(lab, name: str) -> x509.Certificate:
    """Fetch the certificate that the host's edge or registry serves, without verifying it."""
    address = lab.hosts[name]["address"], 5001 if lab.hosts[name]["zone"] else 5000
    return x509.load_pem_x509_certificate(ssl.get_server_certificate(address, timeout=10).encode())


def expiry(lab, name: str) -> float:
    """The expiry time of the host's certificate, or 0 if the host does not respond."""
    try:
        return presented(lab, name).not_valid_after_utc.timestamp()
    except OSError:
        return 0


def issue(lab, short: bool, **variables: object) -> None:
    """Sign new certificates, and wait until the hosts' own timers have loaded them."""
    start_hosts(lab)
    succeeded(play("playbooks/hosts.yml", "--tags", "pki", variables=SETTINGS | (SHORT if short else {}) | variables))
    least, most = (30, LIFETIME) if short else (86400, 91 * 86400)
    for name in lab.hosts:
        wait_on_lab(
            f"{name} presents its new certificate",
            lambda name=name: least < expiry(lab, name) - time.time() <= most,
            360,
        )
    wait_until_ready(lab)


@pytest.fixture(scope="module")
def pager(lab) -> Iterator[Pager]:
    for hidden in Path(lab.ca_file).parent.glob("ca.key.away"):  # restore a CA key that a killed test run left hidden
        hidden.rename(hidden.with_suffix(""))
    start_hosts(lab)
    with Pager(lab.hosts[LOST]["address"].rpartition(".")[0] + ".1") as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        succeeded(play("playbooks/site.yml", variables=SETTINGS | server.variables))
        wait_on_lab("a heartbeat", lambda: server.last_heartbeat, 180)
        yield server
        server.shutdown()


@pytest.fixture
def restored(lab) -> Iterator[None]:
    """Reissue 90-day certificates after the test, even if all have expired."""
    yield
    for name in lab.hosts:
        with contextlib.suppress(AssertionError, RuntimeError):  # the host is powered off
            print(
                lab.host(name).check_output(
                    "journalctl -u holdfast-certificates-renew -u holdfast-certificates-serve -n 15 --no-pager"
                )
            )
    issue(lab, short=False)


@contextlib.contextmanager
def without_control_machine(lab) -> Iterator[None]:
    """Simulate an absent control machine: hide the CA key during the block, so that no certificate can be signed."""
    key = Path(lab.ca_file).with_name("ca.key")
    hidden = key.rename(key.with_name("ca.key.away"))
    try:
        yield
    finally:
        hidden.rename(key)


class NewConnections(threading.Thread):
    """Writes over a new connection each time, because an open connection keeps working after its certificate
    expires.
    """

    def __init__(self, lab) -> None:
        super().__init__(daemon=True)
        self.lab, self.stopping, self.done, self.failed = lab, threading.Event(), 0, []
        self.expiries: dict[str, set[float]] = {name: set() for name in STEADY}

    def run(self) -> None:
        urls = [
            edge[mode]
            for edge in self.lab.edges
            if edge["zone"] != self.lab.hosts[REBOOTED]["zone"]
            for mode in ("cp", "ap")
        ]
        while not self.stopping.wait(0.5):
            for url in urls:
                try:
                    with self.lab.client() as client:
                        client.post(f"{url}/write/year-{uuid.uuid4()}", data="", timeout=10).raise_for_status()
                except OSError as error:
                    self.failed.append(f"{time.strftime('%H:%M:%S')} {url}: {error}")
                self.done += 1
            for name, seen in self.expiries.items():
                seen |= {expiry(self.lab, name)} - {0}

    def wait_for(self, what: str, seconds: float, condition) -> None:
        step(f"waiting for: {what}")
        wait_on_lab(what, lambda: self.failed or condition(), seconds)
        assert not self.failed, self.failed[:3]

    def renewals(self) -> int:
        return min(map(len, self.expiries.values())) - 1

    def wait_for_renewals(self, count: int) -> None:
        self.wait_for(
            f"renewal {count}", max(count - self.renewals(), 1) * LIFETIME + 60, lambda: self.renewals() >= count
        )


def power_off(name: str) -> None:
    step(f"{name} loses power")
    subprocess.run(["docker", "kill", name], check=True, capture_output=True)


def simulate_year(lab, pager: Pager) -> None:
    clients = NewConnections(lab)
    figure = "six renewals of four-minute certificates without a control machine, with two hosts off in turn"
    steady_load = load(lab, without=lab.hosts[REBOOTED]["zone"], figure=figure)
    with without_control_machine(lab), steady_load, contextlib.ExitStack() as stack:
        clients.start()
        stack.callback(clients.stopping.set)
        clients.wait_for_renewals(1)

        end = expiry(lab, REBOOTED)
        power_off(REBOOTED)
        clients.wait_for(f"the certificates of {REBOOTED} expire", LIFETIME + 60, lambda: time.time() > end + 5)
        start_hosts(lab)
        clients.wait_for(f"{REBOOTED} renews by itself", 240, lambda: expiry(lab, REBOOTED) > time.time())
        wait_until_ready(lab)

        pager.received.clear()
        power_off(LOST)
        clients.wait_for_renewals(clients.renewals() + 1)
        url, name = f"https://{lab.hosts[SURVIVOR]['address']}:9093", f"Test{uuid.uuid4().hex}"
        lab.host(SURVIVOR).check_output(
            f"amtool --alertmanager.url={url} --http.config.file={ACCESS} alert add alertname={name} severity=critical"
        )
        clients.wait_for("the test alert", 180, lambda: name in pager.latest("firing"))
        clients.wait_for(
            "Prometheus reports the lost monitor", 420, lambda: any(reports(one, LOST) for one in list(pager.received))
        )
        start_hosts(lab)
        clients.wait_for(f"{LOST} renews by itself", 240, lambda: expiry(lab, LOST) > time.time())

        clients.wait_for_renewals(4)
        assert_everything_works(lab, clients)
    step(f"{clients.renewals()} renewals; {clients.done} requests over new connections, {len(clients.failed)} failed")
    assert not clients.failed, clients.failed[:3]


def reports(message: tuple[str, str, dict], host: str) -> bool:
    _, status, alert = message
    return (status, alert["labels"]["alertname"], alert["labels"].get("instance")) == ("firing", "HostDown", host)


def assert_everything_works(lab, clients: NewConnections) -> None:
    """Check replication, backups, log shipping and scraping, over connections opened after the first certificates
    expired.
    """
    standby, started = lab.host(SURVIVOR), time.time()
    for node in nodes(standby):
        standby.check_output(f"docker exec {node} redis-cli client kill type master")
    written = lab.client().post(f"{lab.edges[0]['cp']}/write/after-a-year-{uuid.uuid4()}", data="", timeout=10)
    written.raise_for_status()
    for node in nodes(standby):
        state = f"docker exec {node} redis-cli info replication"
        clients.wait_for(
            f"replica {node} reconnects",
            120,
            lambda state=state: "master_link_status:up" in standby.check_output(state),
        )

    count = sum(len(nodes(lab.host(name))) for name in with_nodes(lab))
    backups = f"holdfast_backup_last_success_timestamp_seconds > {started:.0f}"
    clients.wait_for("a scheduled backup of every node", 600, lambda: len(query(lab, SURVIVOR, backups)) == count)
    collected = f"grep -qrF -- {written.json()['version']} /var/log/holdfast/hosts/lab-a1"
    clients.wait_for("the audit log arrives", 120, lambda: lab.host(LOST).run(collected).rc == 0)
    for monitor in lab.watchers:
        for wrong in ("up == 0", 'probe_success{job="tls"} == 0', "redis_up == 0", "holdfast_certificate_problem"):
            clients.wait_for(
                f"{monitor} has no {wrong}", 180, lambda asked=(lab, monitor, wrong): not "".join(query(*asked))
            )
        checked = query(lab, monitor, f"holdfast_certificate_check_timestamp_seconds > {started:.0f}")
        assert len(checked) == len(lab.hosts), checked


@pytest.mark.usefixtures("restored")
def test_certificates_renew_without_a_control_machine(lab, pager):
    issue(lab, short=True)
    simulate_year(lab, pager)


@pytest.mark.usefixtures("restored")
def test_service_fails_when_renewal_is_disabled(lab, pager):
    issue(lab, short=True, certificate_distributors=[])
    with pytest.raises(AssertionError) as failure:
        simulate_year(lab, pager)
    print(failure.value)
    assert all(expiry(lab, name) < time.time() + 30 for name in STEADY), (
        "the failure was not caused by expired certificates"
    )
    wait_on_lab("the certificate expires", lambda: expiry(lab, STEADY[0]) < time.time() - 1, 60)
    with pytest.raises(OSError, match="certificate has expired"):
        lab.client().get(f"{lab.edges[0]['cp']}/health", timeout=10)
