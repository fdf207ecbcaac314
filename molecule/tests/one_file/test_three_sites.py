"""Three servers from `init --stretched`, 40, 60 and 80 ms apart: each site is drilled, and the first is lost for good
and replaced.

Each test continues from the one before. Their state is in PLACE, so after a failure the rest can be run again with -k.
"""

import json
import os
import pickle
import re
import shutil
import signal
import statistics
import subprocess
import tempfile
import time
from contextlib import closing, contextmanager, suppress
from pathlib import Path

import pytest
import yaml
from holdfast.probe.resolver import NameServer, ask
from holdfast_cli.lab import delay, hosts
from holdfast_cli.progress import Report
from holdfast_client import Client, ConditionFailed
from holdfast_ops import paths
from holdfast_ops.lab.inventory import address_prefix
from holdfast_ops.runbook import guardian

from tests.support import ROOT
from tests.support.alert_sink import Sink
from tests.support.figures import publish
from tests.support.lab.access import PORTS
from tests.support.lab.applications import DOMAIN, Application, lab_dns
from tests.support.lab.clients import USERS_ENVIRONMENT, kv_client, wait_until_ready
from tests.support.lab.own_servers import REGION, SERVERS, SITE, UNCHANGED, Deployer, make_hosts
from tests.support.lab.regions import region_status
from tests.support.lab.watched import fired, query
from tests.support.local_servers import free_port
from tests.support.repositories.servers import Sshd
from tests.support.waiting import last_answer, wait_on_lab

PLACE = Path(tempfile.gettempdir(), "holdfast-three-sites-proof")
#: The delay on each host's link. A round trip crosses both links twice: a-b takes 40 ms, a-c 60 ms and b-c 80 ms.
ONE_WAY_MS = {"lab-a1": 5, "lab-b1": 15, "lab-c1": 25}
FIRST, SECOND, THIRD = SERVERS
POWER_OFF = ["sh", str(ROOT / "cli/holdfast_cli/lab/power-off.sh")]
REASON = "reason='a test of the lab'"
RTO_SECONDS, REST_SECONDS = 10, 180
LARGE = bytes(range(256)) * 4096


class Operator(Deployer):
    watchers = (FIRST, SECOND)

    def __init__(self) -> None:
        super().__init__(PLACE)
        self.process_options["env"]["PATH"] += f":{ROOT}/.venv/bin"  # restic is installed there

    def url(self, name: str, mode: str = "cp") -> str:
        return f"https://{self.hosts[name]['address']}:{PORTS[mode]}"

    def sets_distance(self, one_way_ms: dict[str, int] = ONE_WAY_MS) -> None:
        """Add network latency between the sites.

        Call this again after a host restarts, because the restart removes its delay.
        """
        links = {hosts.Host(name, self.hosts[name]["address"], "", "", True): ms for name, ms in one_way_ms.items()}
        delay.set_links(Report("delay", 1), links)

    def last_drill(self) -> Path:
        return max(self.state_directory.glob("evidence/*-zone_drill"))

    def reaches(self, name: str) -> bool:
        with suppress(OSError):
            return self.client(None).get(f"{self.url(name)}/health", timeout=5).ok
        return False


def drill(name: str, options: str = "") -> list[str]:
    return [
        "run",
        "zone_drill",
        "-i",
        "mine",
        "-e",
        f"{REASON} drill_zone={SERVERS[name]} confirm={SERVERS[name]} {options}".strip(),
    ]


@contextmanager
def clients_of(user, name: str):
    """Run a default Python client in each mode. Each connects to host `name` first, and falls back to the DNS name.

    Yields a dictionary that gets each mode's downtime when the block ends.
    """

    def pinned(mode):
        client = Client(
            [user.url(name, mode), f"https://{mode}.{DOMAIN}:{PORTS[mode]}"], user.token("write"), user.ca_file
        )
        return Application(user, lambda *_: lambda key: client.put(key, "v"), mode)

    clients, downtimes = [pinned(mode) for mode in PORTS], {}
    with lab_dns(user):
        for client in clients:
            client.start()
        try:
            wait_on_lab("the clients write", lambda: all(client.acknowledged(0) for client in clients), 30)
            started = time.time()
            yield downtimes
            ended = time.time()
            wait_on_lab("the clients write again", lambda: all(client.acknowledged(ended) for client in clients), 60)
            downtimes |= {client.mode: round(client.downtime(started), 1) for client in clients}
        finally:
            for client in clients:
                client.stopping.set()
                client.join()
    print(f"Python client of {name}: downtime in s {downtimes}")
    assert all(2 < seconds < RTO_SECONDS for seconds in downtimes.values()), (
        "under 2 s means that the client was not using the lost site"
    )
    assert clients[0].missing(user, user.hosts[SECOND if name == FIRST else FIRST]["address"], 0) == []


@pytest.fixture(scope="module")
def outside():
    """Start the services outside the deployment, an SFTP server and a fake pager, on this machine."""
    server, port = pickle.loads((PLACE / "outside").read_bytes())
    server.start()
    try:
        with closing(Sink(server.address, port)) as pager:
            yield server, pager
    finally:
        server.stop()


@pytest.fixture
def user(outside):
    operator = Operator()
    operator.sets_distance()
    return operator


def test_set_up_empty_servers():
    shutil.rmtree(PLACE, ignore_errors=True)
    PLACE.mkdir(mode=0o700)
    make_hosts()
    (PLACE / "outside").write_bytes(pickle.dumps((Sshd(f"{address_prefix()}.1"), free_port())))
    Operator().install()


def test_init_writes_the_inventory(user, outside):
    server, pager = outside
    given = [f"--host={name},{user.hosts[name]['address']},{REGION},{zone}" for name, zone in SERVERS.items()]
    given += ["--user=root", f"--key={paths.SSH_KEY}", f"--admins={address_prefix()}.1", "--clients=any"]
    user.run_cli("init", "mine", *given, "--stretched=80", f"--domain={DOMAIN}", f"--backups={server.url}")
    user.edit_inventory("^    backup_access: .*\n", "")  # otherwise `site` would prompt for the SFTP key
    user.set_container_variables()
    receiver = {"name": "critical", "webhook_configs": [{"url": f"{pager.url}/page", "send_resolved": False}]}
    user.set_variables("outside", backup_access=server.authorize(user.home), monitoring_receivers=[receiver])
    user.set_variables(
        "drills",
        drills_allowed=True,
        drill_power_off_command=" ".join(POWER_OFF),
        drill_power_on_command="docker start",
    )


def test_distant_sites_are_refused(user):
    user.sets_distance(ONE_WAY_MS | {THIRD: 45})
    output = user.run_cli(*SITE, fails=True)
    assert re.search(rf"{SECOND} and {THIRD} is 1[23]\d ms", output), output
    assert user.host(THIRD).run("find /etc/holdfast /opt/holdfast -type f").stdout == ""


def test_the_sites_are_deployed(user):
    output = user.run_cli(*SITE)
    assert "18 reads ok" in output and "zone_round_trip_ms" not in output, output


def test_no_alert_fires_at_rest(user):
    began, seconds = time.time(), {}
    clients = {(name, mode): kv_client(user, user.url(name, mode)) for name in SERVERS for mode in PORTS}
    while time.time() < began + REST_SECONDS:  # longer than SlowRequests takes to fire
        for (name, mode), client in clients.items():
            started = time.monotonic()
            client.put(f"rest-{name}", "v")
            seconds.setdefault((name, mode), []).append(time.monotonic() - started - 2 * ONE_WAY_MS[name] / 1000)
    assert statistics.median(seconds[THIRD, "cp"]) > 0.06, "the delay is not in effect"
    assert fired(user, began) == {}
    user.run_cli("health", "-i", "mine")
    output = user.run_cli("run", "find_slow", "-i", "mine", "-e", REASON)
    assert "-e out=" not in output, output
    for name, site in zip(SERVERS, "abc", strict=True):
        medians = {
            f"median {mode.upper()} write": f"{1000 * statistics.median(seconds[name, mode]):.0f} ms" for mode in PORTS
        }
        publish("site_latency", {"site": site} | medians)


def test_values_of_1_mib_are_written_through_every_site(user):
    """Uses a plain HTTP client, because retries would hide a timeout."""
    client = user.client()
    for name in SERVERS:
        for mode in PORTS:
            written = client.put(f"{user.url(name, mode)}/v1/kv/large-{name}", data=LARGE, timeout=30)
            assert written.ok, written.text
            print(f"1 MiB through {name}, {mode}: {written.elapsed.total_seconds():.2f} s")
        for other in SERVERS:
            cp, ap = (f"{user.url(other, mode)}/v1/kv/large-{name}" for mode in PORTS)
            read = client.get(cp, timeout=30)
            assert (read.status_code, read.content == LARGE) == (200, True)
            wait_on_lab("the AP value has replicated", lambda url=ap: client.get(url, timeout=30).content == LARGE, 30)


def test_the_isolation_ends_without_the_control_machine(user):
    """Kills a drill while a site is isolated.

    A second drill takes over its lock, but fails preflight because the site is still down.
    """
    wait_until_ready(user)
    command = [user.deploy, *drill(THIRD, "drill_outage_seconds=15")]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, start_new_session=True, **user.process_options) as run:
        wait_on_lab("the site is isolated", lambda: run.poll() is not None or not user.reaches(THIRD), 240)
        assert run.poll() is None
        os.kill(int((user.last_drill() / guardian.PID_FILE).read_text()), signal.SIGKILL)
        os.killpg(run.pid, signal.SIGKILL)
    os.kill(int((user.last_drill() / "probe.pid").read_text()), signal.SIGKILL)
    assert "db_g3" in user.run_cli(*drill(FIRST), fails=True)
    assert json.loads((user.last_drill() / "record.json").read_text())["failed_phase"] == "phase 2 Preflight"
    wait_on_lab("the site is back", lambda: user.reaches(THIRD), 240)
    wait_until_ready(user)


@pytest.mark.parametrize(("name", "fault"), [(FIRST, "partition"), (SECOND, "partition"), (THIRD, "power")])
def test_zone_drill_meets_the_rto_and_loses_no_cp_write(user, name, fault):
    wait_until_ready(user)
    with clients_of(user, name) as downtimes:
        print(user.run_cli(*drill(name, f"fault={fault}")))
    record = json.loads((user.last_drill() / "record.json").read_text())
    measured = record["measurement"]
    assert record["verdict"] == "passed" and record["rto_seconds"] < RTO_SECONDS
    assert measured["zone_loss"] == {"zone": SERVERS[name], "failed_elsewhere": 0}
    assert measured["faces"]["cp"]["lost_acked_total"] == measured["lock_and_counter"]["granted_twice"] == 0
    assert '"lock":"held' in (user.last_drill() / "probe.jsonl").read_text()
    site = "abc"[list(SERVERS).index(name)]
    publish("site_loss", {"site": site, "fault": fault, "its clients' downtime": f"{max(downtimes.values())} s"})
    shutil.copy(user.last_drill() / "report.html", paths.LOGS / f"three_sites-{site}.html")  # for the README's picture


def test_the_drill_counts_for_the_alert_and_the_checklist(user):
    metric = f'holdfast_drill_last_success_timestamp_seconds{{runbook="zone_drill", instance="{SECOND}"}}'
    wait_on_lab("the drill is scraped", lambda: any(query(user, SECOND, metric)), 60)
    assert "PASS  A failover drill passed" in user.run_cli("verify", "-i", "mine")


def test_paging_dns_and_health_survive_the_first_site(user, outside):
    wait_until_ready(user)
    kv_client(user, user.url(FIRST)).put("lock", "held", ttl=86400)
    outside[1].received.clear()
    with clients_of(user, FIRST):
        subprocess.run([*POWER_OFF, FIRST], check=True, capture_output=True)
    with pytest.raises(ConditionFailed):
        kv_client(user, user.url(THIRD)).put("lock", "taken", if_absent=True)
    left = {user.hosts[name]["address"] for name in (SECOND, THIRD)}
    server = NameServer.parse(user.hosts[SECOND]["address"])
    assert last_answer(30, lambda: set(ask(server, f"cp.{DOMAIN}")[0]), left.__eq__) == left
    output = user.run_cli("health", "-i", "mine", fails=True)
    assert FIRST in output and "HTML report" in output, output
    # the HostDown alert can take a group_interval to arrive
    outside[1].wait_for("/page", f"ssh {FIRST} uptime", seconds=480)


def test_the_first_host_is_replaced(user):
    images = yaml.safe_load((PLACE / "mine/images.lock.yml").read_text())
    user.replace_with_empty_host(FIRST)
    user.sets_distance()
    user.run_cli("run", "replace_host", "-i", "mine", "-e", f"{REASON} host={FIRST} confirm={FIRST}")
    assert yaml.safe_load((PLACE / "mine/images.lock.yml").read_text()) == images


def test_replaced_host_serves_the_old_data_and_site_is_idempotent(user):
    assert [node["state"] for node in region_status(user, FIRST)["nodes"].values()] == ["member"] * 3
    assert user.host(FIRST).check_output(f"docker exec db_g1 redis-cli --raw exists cp:large-{FIRST}") == "1", (
        "the node was not refilled"
    )
    for mode in PORTS:
        url = f"{user.url(FIRST, mode)}/v1/kv/large-{FIRST}"
        wait_on_lab(
            "the new host serves the old value", lambda url=url: user.client().get(url, timeout=30).content == LARGE, 60
        )
    assert len(ask(NameServer.parse(user.hosts[FIRST]["address"]), f"cp.{DOMAIN}")[0]) == 3
    assert UNCHANGED.search(user.run_cli("site", "-i", "mine"))


def test_the_servers_are_removed(outside):
    subprocess.run([ROOT / "bin/lab", "down"], env=USERS_ENVIRONMENT, check=True, capture_output=True)
    for place in (outside[0].place, PLACE):
        shutil.rmtree(place)
