"""Two regions in private networks that overlap and meet only at public addresses, deployed and operated from outside.

See cloud.py.

Each test continues from the one before, so run them with -x. With CLOUD_DIRECTORY set, the hosts and the inventory are
kept, and a later run with the same directory uses them again: select the tests to repeat with -k.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from contextlib import contextmanager, suppress
from pathlib import Path

import pytest
import yaml
from holdfast_cli.lab import hosts
from holdfast_ops import paths
from holdfast_ops.lab.inventory import address_prefix

from tests.support import ROOT
from tests.support.lab.clients import USERS_ENVIRONMENT, wait_until_ready
from tests.support.lab.cloud import NETWORKS, Cloud
from tests.support.lab.measured import hosts_first
from tests.support.lab.own_servers import SITE, UNCHANGED, Deployer, assert_node_count, make_hosts, make_minimal
from tests.support.lab.regions import health
from tests.support.waiting import wait_on_lab

#: Not the defaults, so that the name servers, monitors, drills and runbooks must follow the inventory.
PORTS = {"cp": 443, "ap": 8443}
PLACES = {"lab-a1": "east,a", "lab-b1": "east,b", "lab-c1": "east,c", "lab-dr1": "west,d"}
EAST = ["lab-a1", "lab-b1", "lab-c1"]
#: The routers double as a load balancer, jump hosts and a second client.
BALANCER, OTHER_CLIENT = "lab-ops1", "lab-e1"
HAPROXY = """
defaults
    mode tcp
    timeout connect 5s
    timeout client 30s
    timeout server 30s
listen cp
    bind {address}:{port}
    option httpchk GET /health
    default-server send-proxy-v2 check check-send-proxy check-ssl verify required ca-file {ca} rise 1
{servers}
frontend state
    mode http
    bind {address}:8404
    http-request return status 200 content-type text/plain lf-string %[nbsrv(cp)]
"""
WITHOUT_TOKEN = (
    "import requests, sys; s = requests.Session(); s.trust_env = False; "
    "print(s.get(sys.argv[1], verify=sys.argv[2]).status_code)"
)


class Operator(Deployer):
    def __init__(self, place: Path) -> None:
        super().__init__(place)
        self.deploy, self.address = ROOT / "bin/holdfast-deploy", f"{address_prefix()}.1"
        self.data["ssh"]["user"] = "root"
        pids = {name: hosts.inspect(name)["State"]["Pid"] for name in self.hosts}
        self.cloud = Cloud(pids, {name: host["address"] for name, host in self.hosts.items()})

    @property
    def edges(self) -> list[dict[str, str]]:
        return [{"zone": PLACES[name][-1]} | {mode: self.url(name, mode) for mode in PORTS} for name in EAST]

    def url(self, name: str, mode: str = "cp") -> str:
        return f"https://{self.cloud.public[name]}:{PORTS[mode]}"

    def opens_ports(self, first: str = "") -> None:
        self.cloud.allow(self.run_cli("ports", "-i", "mine"), first)

    @contextmanager
    def overrides(self, variables: dict[str, dict[str, str]]):
        """Set these host variables for the duration of the block."""
        directory = self.file.with_name("host_vars")
        directory.mkdir(exist_ok=True)
        for name, given in variables.items():
            (directory / f"{name}.yml").write_text(yaml.safe_dump(given))
        try:
            yield
        finally:
            shutil.rmtree(directory)

    def runs(self, runbook: str, *variables: str) -> tuple[str, dict]:
        """Run a runbook that must pass, and return its output and record."""
        command = [
            self.deploy,
            "run",
            runbook,
            "-i",
            "mine",
            "-e",
            " ".join(["reason='a test of the lab'", *variables]),
        ]
        with hosts_first():
            done = subprocess.run(
                command, stdin=subprocess.DEVNULL, capture_output=True, text=True, **self.process_options
            )
        print(done.stdout, done.stderr)
        record = json.loads(max(self.state_directory.glob(f"evidence/*-{runbook}/record.json")).read_text())
        assert done.returncode == 0, record.get("reasons")
        assert "is ignored" not in done.stderr, "a correct inventory must get no such warning"
        return done.stdout + done.stderr, record


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    kept = os.environ.get("CLOUD_DIRECTORY")
    place = Path(kept).absolute() if kept else tmp_path_factory.mktemp("user")
    place.mkdir(parents=True, exist_ok=True)
    if not (place / "built").exists():
        make_hosts()
        Operator(place).cloud.build()
        for name in PLACES:
            make_minimal(name)
        (place / "built").touch()
    yield Operator(place)
    if not kept:
        subprocess.run([ROOT / "bin/lab", "down"], env=USERS_ENVIRONMENT, check=True, capture_output=True)


def test_the_networks_are_private_and_do_not_hairpin(user):
    cloud = user.cloud
    public, private = cloud.public["lab-b1"], cloud.private["lab-b1"]
    reached = {
        source: [cloud.reaches(source, to, 22) for to in (public, private)] for source in ("", "lab-dr1", "lab-a1")
    }
    assert reached == {"": [True, False], "lab-dr1": [True, False], "lab-a1": [False, True]}
    assert user.host("lab-b1").run("getent hosts lab-ops1").rc == 0, "Docker's DNS resolver must still work behind NAT"


def test_init_accepts_hosts_behind_nat(user):
    cloud = user.cloud
    shutil.rmtree(user.file.parent, ignore_errors=True)
    given = [
        f"--host={name},{cloud.private[name]},{place},public={cloud.public[name]}" for name, place in PLACES.items()
    ]
    given += [
        "--between-regions=public",
        "--user=root",
        f"--key={paths.SSH_KEY}",
        f"--admins={user.address},{cloud.gateway}",
    ]
    user.run_cli("init", "mine", *given, "--domain=holdfast.test", "--clients=any", "--backups=operations")
    user.set_container_variables()
    user.set_variables("ports", edge_cp_port=PORTS["cp"], edge_ap_port=PORTS["ap"])
    balancer = {"load_balancer_names": [cloud.public[BALANCER]], "load_balancer_networks": [cloud.subnet]}
    user.set_variables(
        "network", drills_allowed=True, app_rate_limits="100 per hour", app_audit_pseudonymise=False, **balancer
    )


def test_bad_addresses_and_a_closed_port_are_refused_before_any_change(user):
    cloud = user.cloud
    user.opens_ports()
    with user.overrides({"lab-b1": {"address": cloud.public["lab-b1"]}}):
        output = user.run_cli(*SITE, fails=True)
    assert re.search(rf"lab-b1 .*{cloud.public['lab-b1']}.* {cloud.private['lab-b1']} ", output), output
    with user.overrides({"lab-b1": {"public_address": cloud.public[OTHER_CLIENT]}}):
        output = user.run_cli(*SITE, fails=True)
    assert f"public_address {cloud.public[OTHER_CLIENT]} of lab-b1" in " ".join(output.split()), output
    user.opens_ports("tcp dport 6380 drop")
    output = user.run_cli(*SITE, fails=True)
    assert f"{cloud.public['lab-dr1']}:6380" in output, output
    assert [name for name in PLACES if user.host(name).file("/etc/holdfast").exists] == []


def test_site_succeeds_with_only_the_printed_ports_open(user):
    user.opens_ports()
    output = user.run_cli(*SITE)
    assert "18 reads ok" in output, output
    wait_on_lab("the standby has synced", lambda: health(user, user.url("lab-dr1")) == "standby", 120)
    assert_node_count(user, 3)


def test_every_directory_that_the_audit_rules_watch_exists(user):
    """A missing one keeps auditd down, which a container cannot show."""
    host = user.host("lab-b1")
    watched = re.findall(r" dir=(\S+)", host.file("/etc/audit/rules.d/60-holdfast.rules").content_string)
    assert watched and [path for path in watched if not host.file(path).is_directory] == []


def test_verify_and_health_pass_and_site_is_idempotent(user):
    assert UNCHANGED.search(user.run_cli("site", "-i", "mine"))
    for command in ("verify", "health"):
        user.run_cli(command, "-i", "mine")


def test_both_name_servers_see_every_edge_of_the_active_region(user):
    """Reads the health state files, because a DNS answer proves nothing: gdnsd also returns every edge when all of them
    are down.
    """
    expected = {f"{user.cloud.public[name]} => {'UP' if name in EAST else 'DOWN/1'}" for name in PLACES}
    for name in user.watchers:
        assert set(user.host(name).check_output("cat /run/holdfast-dns/cp").splitlines()) == expected, name


def test_behind_a_load_balancer_the_service_sees_the_real_client(user, tmp_path):
    cloud, client = user.cloud, user.client()
    servers = "\n".join(f"    server {name} {cloud.private[name]}:{PORTS['cp']}" for name in EAST)
    (tmp_path / "haproxy.cfg").write_text(
        HAPROXY.format(address=cloud.public[BALANCER], port=PORTS["cp"], ca=user.ca_file, servers=servers)
    )
    balancer = subprocess.Popen(
        [*cloud.enter(BALANCER), ROOT / ".venv/bin/haproxy", "-db", "-f", tmp_path / "haproxy.cfg"]
    )

    def all_up() -> bool:
        with suppress(OSError):
            return client.get(f"http://{cloud.public[BALANCER]}:8404", timeout=5).text == "3"
        return False

    def audited() -> list[dict]:
        found = [
            user.host(name).run("grep -h through-the-balancer /var/log/holdfast/audit.jsonl").stdout for name in EAST
        ]
        return [
            line for line in map(json.loads, "".join(found).splitlines()) if line.get("key") == "through-the-balancer"
        ]

    try:
        wait_on_lab("the load balancer listens", all_up, 30)
        client.post(f"{user.url(BALANCER)}/write/through-the-balancer", data="x", timeout=10).raise_for_status()
        wait_on_lab("the write is in an audit log", audited, 60)
        assert {line["client"] for line in audited()} == {user.address}

        url, anonymous = f"{user.url(BALANCER)}/read/through-the-balancer", user.client(None)
        assert any(anonymous.get(url, timeout=10).status_code == 429 for _ in range(400))
        other = [*cloud.enter(OTHER_CLIENT), sys.executable, "-c", WITHOUT_TOKEN, url, user.ca_file]
        assert subprocess.check_output(other, text=True) == "401\n", "a second client must have its own rate limit"
        assert all_up(), "the load balancer's health checks must pass"
    finally:
        balancer.terminate()
        balancer.wait()


def test_rollout_reaches_every_host_behind_nat(user):
    user.set_variables("rollout", app_max_value_bytes=500000)
    user.runs("deploy")
    for name in PLACES:
        assert user.host(name).check_output("docker exec app_cp_1 printenv MAX_VALUE_BYTES") == "500000"


def test_failover_drill_passes_behind_nat(user):
    _, record = user.runs("dr_failover", "to=west", "confirm=west", "drill=true", "fault=partition")
    assert record["drill"] and health(user, user.url("lab-dr1")) == "ready"


def test_failback_drill_loses_no_write_behind_nat(user):
    _, record = user.runs("dr_failback", "to=east", "confirm=east", "drill=true", "replay=none")
    assert record["drill"] and record["lost_acked_total"] == 0
    wait_until_ready(user)
    assert_node_count(user, 3)


@pytest.fixture
def jump_hosts(user):
    """Route SSH through jump hosts, and block the control machine's direct access to the hosts."""
    cloud, config = user.cloud, user.place / "ssh_config"
    blocks = [
        (
            f"Host {name}\n  HostName {cloud.private[name]}\n  HostKeyAlias {name}\n"
            f"  ProxyJump admin@{cloud.public[router]}\n"
        )
        for router, members in NETWORKS.items()
        for name in members
    ]
    config.write_text(
        "".join(blocks) + f"Host *\n  IdentityFile {paths.SSH_KEY}\n  UserKnownHostsFile {paths.KNOWN_HOSTS}\n"
    )
    user.opens_ports(f"ip saddr {user.address} drop")
    with user.overrides({name: {"ansible_host": name, "ansible_ssh_common_args": f"-F {config}"} for name in PLACES}):
        yield
    user.opens_ports()


def test_behind_jump_hosts_playbooks_work_or_say_what_they_cannot_verify(user, jump_hosts):
    output = user.run_cli("site", "-i", "mine")
    assert output.index("cannot verify") < output.index("Run playbooks/site.yml") and "skipped: no route" in output, (
        output
    )
    user.run_cli("health", "-i", "mine")
    output = user.run_cli("verify", "-i", "mine", fails=True)
    assert " 1 failed" in output and f"cannot reach {user.cloud.public['lab-a1']}" in output, output


def test_behind_jump_hosts_runbooks_refuse_or_warn_before_they_start(user, jump_hosts):
    for refused in (["deploy"], ["dr_failover", "-e", "to=west confirm=west drill=true fault=partition"]):
        output = user.run_cli("run", *refused, "-i", "mine", "-e", "reason='a test of the lab'", fails=True)
        assert "reaches no edge" in " ".join(output.split()), output
    output, record = user.runs("dr_failback", "to=west", "confirm=west", "replay=none")
    assert (
        output.index("cannot verify") < output.index("3 Confirm")
        and record["facts"]["outcome"] == "not verified as a client"
    )
    user.opens_ports()
    assert health(user, user.url("lab-dr1")) == "ready"
