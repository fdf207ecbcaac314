"""The DNS records, queried over UDP and TCP as an outside resolver would."""

import json
import re
import subprocess
import time

import dns.exception
import dns.message
import dns.query
import pytest

from tests.support import ROOT
from tests.support.lab.clients import USERS_ENVIRONMENT, wait_until_ready
from tests.support.programs import succeeded
from tests.support.waiting import last_answer

DOMAIN = "holdfast.test"
SERVERS = ["lab-ops1", "lab-dr1"]
REFUSED, NO_SUCH_NAME = 5, 3
#: Runs a test against the first name server by default, and against the second only in the long tests.
ONE_SERVER = pytest.mark.parametrize(
    "server", [SERVERS[0], pytest.param(SERVERS[1], marks=pytest.mark.long)], indirect=True
)


def dns_query(address: str, name: str, kind: str = "A", tcp: bool = False) -> tuple[int, set[str], int]:
    """Send a DNS query.

    Returns (response code, answers as text, longest TTL). Raises OSError if the server does not answer.
    """
    try:
        response = (dns.query.tcp if tcp else dns.query.udp)(
            dns.message.make_query(name, kind, flags=0), address, timeout=3
        )
    except dns.exception.Timeout:
        raise TimeoutError("timed out") from None
    found = {record.to_text().strip('"') for rrset in response.answer if rrset.rdtype.name == kind for record in rrset}
    return response.rcode(), found, max((rrset.ttl for rrset in response.answer), default=0)


def play(tmp_path, verb: str, host: str, **variables) -> subprocess.CompletedProcess[str]:
    """Run one entry point of role dns_failover on one name server, as a runbook would."""
    playbook = tmp_path / "verb.yml"
    if not (tmp_path / "group_vars").exists():
        (tmp_path / "group_vars").symlink_to(ROOT / "playbooks/group_vars")
    task = {"ansible.builtin.import_role": {"name": "dns_failover", "tasks_from": verb}}
    show = {
        "ansible.builtin.debug": {
            "msg": "FACT {{ (dns_failover_observed | default(dns_failover_agreed | default({}))) | to_json }}"
        }
    }
    playbook.write_text(json.dumps([{"hosts": host, "gather_facts": False, "become": True, "tasks": [task, show]}]))
    command = [ROOT / ".venv/bin/ansible-playbook", playbook, "-i", "inventories/lab", "-e", json.dumps(variables)]
    environment = USERS_ENVIRONMENT | {"ANSIBLE_ROLES_PATH": str(ROOT / "roles")}
    return subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True)


@pytest.fixture
def addresses(lab) -> dict[str, str]:
    return {name: host["address"] for name, host in lab.hosts.items()}


@pytest.fixture
def east(lab) -> set[str]:
    return {lab.hosts[name]["address"] for name in lab.serving}


@pytest.fixture(params=SERVERS)
def server(request, addresses, east) -> str:
    """Wait until the name server returns all of east's edges, and return its address."""
    address = addresses[request.param]
    for mode in ("cp", "ap"):
        seen = last_answer(60, lambda mode=mode: dns_query(address, f"{mode}.{DOMAIN}")[1], lambda found: found == east)
        assert seen == east
    return address


@pytest.mark.parametrize("tcp", [False, True], ids=["udp", "tcp"])
def test_both_names_resolve_to_the_active_regions_edges(server, east, mode, tcp):
    code, found, ttl = dns_query(server, f"{mode}.{DOMAIN}", tcp=tcp)
    assert (code, found) == (0, east)
    assert ttl <= 5


def test_txt_record_has_the_region_and_epoch(server):
    code, found, ttl = dns_query(server, f"epoch.{DOMAIN}", "TXT")
    assert code == 0
    assert len(found) == 1
    region, epoch = found.pop().split(" ")
    assert region == "east"
    assert int(epoch) >= 1
    assert ttl <= 5


def test_dns_zone_lists_both_name_servers_and_rejects_other_names(server):
    assert len(dns_query(server, DOMAIN, "NS")[1]) == 2
    assert len(dns_query(server, DOMAIN, "SOA")[1]) == 1
    assert {next(iter(dns_query(server, f"ns{n}.{DOMAIN}")[1])) for n in (1, 2)} > {server}
    assert dns_query(server, f"nothing.{DOMAIN}")[0] == NO_SUCH_NAME
    assert dns_query(server, "example.org")[0] == REFUSED


@pytest.mark.parametrize("name", SERVERS)
def test_gdnsd_is_unprivileged_and_listens_only_on_port_53(lab, addresses, name):
    host = lab.host(name)
    assert host.check_output("ps -o user= -C gdnsd | sort -u") == "gdnsd"
    listening = host.check_output("ss -Hlntup | grep '\"gdnsd\"' | awk '{print $5}' | sort -u").split()
    assert listening == [f"{addresses[name]}:53"]
    # CAP_NET_BIND_SERVICE and nothing more.
    assert (
        int(host.check_output("grep CapEff /proc/$(systemctl show -p MainPID --value gdnsd)/status | cut -f2"), 16)
        == 1 << 10
    )


@pytest.fixture
def zone_a(lab):
    """Zone a's host, for injecting faults. Afterwards its containers are restarted and must become ready."""
    host = lab.host("lab-a1")
    yield host
    host.run("docker start edge $(docker ps -aq --filter name=^app_)")
    wait_until_ready(lab)


@ONE_SERVER
def test_dead_edge_leaves_dns_within_ten_seconds_and_returns_after_a_restart(lab, addresses, east, zone_a, server):
    dead = addresses["lab-a1"]
    zone_a.check_output("docker kill edge")
    killed = time.monotonic()
    for name in SERVERS:
        for mode in ("cp", "ap"):
            seen = last_answer(
                15, lambda n=name, f=mode: dns_query(addresses[n], f"{f}.{DOMAIN}")[1], lambda found: dead not in found
            )
            assert seen == east - {dead}
    took = time.monotonic() - killed
    print(f"out of all answers after {took:.1f} s")
    assert took < 10
    zone_a.check_output("docker start edge")
    started = time.monotonic()
    for mode in ("cp", "ap"):
        seen = last_answer(60, lambda f=mode: dns_query(server, f"{f}.{DOMAIN}")[1], lambda found: found == east)
        assert seen == east
    print(f"back after {time.monotonic() - started:.1f} s")


@ONE_SERVER
def test_unready_zone_leaves_dns_although_its_edge_responds(lab, addresses, east, zone_a, server):
    """With zone a's CP instances stopped, its edge forwards /health to another zone and returns 200.

    Only the CP record may change.
    """
    harmed = addresses["lab-a1"]
    zone_a.check_output("docker stop --time 1 $(docker ps -q --filter name=^app_cp_)")
    seen = last_answer(15, lambda: dns_query(server, f"cp.{DOMAIN}")[1], lambda found: harmed not in found)
    assert seen == east - {harmed}
    edge = next(edge for edge in lab.edges if edge["zone"] == "a")
    assert lab.client(None).get(f"{edge['cp']}/health", timeout=5).status_code == 200, (
        "the edge must forward /health to another zone"
    )
    assert dns_query(server, f"ap.{DOMAIN}")[1] == east


@pytest.fixture
def stopped_watch(lab):
    host = lab.host("lab-dr1")
    yield host
    host.run("systemctl start holdfast-dns-watch")


def test_dns_returns_all_edges_when_all_are_down(lab, addresses, east, stopped_watch):
    """Stops the health checker and edits its state file, so that no zone has to be killed."""
    host, server = stopped_watch, addresses["lab-dr1"]
    host.check_output("systemctl stop holdfast-dns-watch")
    write = "cd /run/holdfast-dns && cp -p cp .cp.new && sed -i '{}' .cp.new && mv .cp.new cp"
    host.check_output(write.format("s/UP/DOWN/; 1s/DOWN/UP/"))
    one = last_answer(10, lambda: dns_query(server, f"cp.{DOMAIN}")[1], lambda found: len(found) == 1)
    assert len(one) == 1
    host.check_output(write.format("s/UP/DOWN/"))
    everything = last_answer(10, lambda: dns_query(server, f"cp.{DOMAIN}")[1], lambda found: found == east)
    assert everything == east


@pytest.fixture
def moved(lab, addresses, tmp_path):
    """Yields the address and epoch of the standby's name server, for tests that repoint DNS.

    Afterwards, both servers' state files are reset directly: later failovers need the DNS epoch to match the region
    epoch, and the role cannot lower it. The repointed server is reset first, because the other cannot start while it is
    behind.
    """
    before = {name: dns_query(addresses[name], f"epoch.{DOMAIN}", "TXT")[1].pop() for name in reversed(SERVERS)}
    yield addresses["lab-dr1"], int(before["lab-dr1"].split(" ")[1])
    for name, record in before.items():
        region, epoch = record.split(" ")
        state = json.dumps({"region": region, "epoch": int(epoch)})
        lab.host(name).check_output("echo %s > /etc/holdfast/dns_failover/state.json", state)
        succeeded(play(tmp_path, "main", name))
        assert dns_query(addresses[name], f"epoch.{DOMAIN}", "TXT")[1] == {record}


@pytest.mark.long
def test_repointing_dns_changes_the_records_and_refuses_a_stale_epoch(lab, addresses, moved, tmp_path):
    server, epoch = moved
    assert play(tmp_path, "verify", "lab-ops1").returncode == 0
    succeeded(play(tmp_path, "point", "lab-dr1", dns_failover_region="west", dns_failover_epoch=epoch + 1))
    assert dns_query(server, f"cp.{DOMAIN}")[1] == {addresses["lab-dr1"]}
    assert dns_query(server, f"epoch.{DOMAIN}", "TXT")[1] == {f"west {epoch + 1}"}
    again = play(tmp_path, "point", "lab-dr1", dns_failover_region="west", dns_failover_epoch=epoch + 1)
    assert again.returncode == 0
    assert "changed=0" in again.stdout
    for region, tried in (("east", epoch), ("east", epoch + 1)):
        refused = play(tmp_path, "point", "lab-dr1", dns_failover_region=region, dns_failover_epoch=tried)
        assert refused.returncode == 2
        assert f"dns_failover_epoch {epoch + 2} or higher" in refused.stdout
    disagreeing = play(tmp_path, "verify", "lab-ops1")
    assert disagreeing.returncode == 2
    assert "disagree" in disagreeing.stdout
    assert dns_query(server, f"epoch.{DOMAIN}", "TXT")[1] == {f"west {epoch + 1}"}


def names(*options: str) -> str:
    """Run playbooks/names.yml, and return its output."""
    command = [ROOT / ".venv/bin/ansible-playbook", "playbooks/names.yml", "-i", "inventories/lab", *options]
    done = succeeded(subprocess.run(command, cwd=ROOT, env=USERS_ENVIRONMENT, capture_output=True, text=True))
    return done.stdout


@pytest.mark.long
def test_stale_name_server_does_not_start_until_it_has_caught_up(lab, addresses, moved, tmp_path):
    """lab-ops1 misses a DNS change that is made on lab-dr1."""
    server, epoch = moved
    host, behind = lab.host("lab-ops1"), addresses["lab-ops1"]
    before = dns_query(behind, f"epoch.{DOMAIN}", "TXT")[1]
    succeeded(play(tmp_path, "point", "lab-dr1", dns_failover_region="west", dns_failover_epoch=epoch + 1))
    output = names("--check")
    assert re.search(r"lab-ops1 .*changed=[1-9]", output), output
    assert re.search(r"lab-dr1 .*changed=0", output), output
    assert dns_query(behind, f"epoch.{DOMAIN}", "TXT")[1] == before
    assert host.run("systemctl restart gdnsd").rc != 0
    with pytest.raises(OSError, match=r".*"):
        dns_query(behind, f"epoch.{DOMAIN}", "TXT")
    assert "Run playbooks/names.yml" in host.check_output("journalctl -u gdnsd -n 20 --no-pager")
    names()
    for address in (behind, server):
        assert dns_query(address, f"epoch.{DOMAIN}", "TXT")[1] == {f"west {epoch + 1}"}
        assert dns_query(address, f"cp.{DOMAIN}")[1] == {server}
    host.check_output("systemctl restart gdnsd")


def test_name_servers_that_name_different_regions_at_the_same_epoch_are_refused(addresses, tmp_path):
    known = [
        {"server": addresses[name], "region": region, "epoch": 1000}
        for name, region in zip(SERVERS, ("east", "west"), strict=True)
    ]
    refused = play(tmp_path, "main", "lab-dr1", dns_failover_known=known)
    assert refused.returncode == 2
    assert "at epoch 1000" in refused.stdout
    assert "1000" not in "".join(dns_query(addresses["lab-dr1"], f"epoch.{DOMAIN}", "TXT")[1])


@pytest.mark.long
def test_stopped_name_server_cannot_be_repointed_and_is_reported_down(lab, addresses, tmp_path):
    """This test is slow. tests/roles/dns_failover has a quick equivalent with a fake gdnsd."""
    host = lab.host("lab-dr1")
    before = dns_query(addresses["lab-dr1"], f"epoch.{DOMAIN}", "TXT")[1]
    host.check_output("systemctl stop gdnsd")
    try:
        failed = play(tmp_path, "point", "lab-dr1", dns_failover_region="west", dns_failover_epoch=1000)
        seen = play(tmp_path, "observe", "lab-dr1")
    finally:
        host.check_output("systemctl start gdnsd")
    assert failed.returncode == 2
    assert "systemctl start gdnsd" in failed.stdout
    assert seen.returncode == 0, seen.stdout
    fact = seen.stdout.replace("\\", "")
    assert '"answers": false' in fact
    assert '"epoch": -1' in fact
    assert dns_query(addresses["lab-dr1"], f"epoch.{DOMAIN}", "TXT")[1] == before


def test_configuration_that_gdnsd_rejects_keeps_the_old_records(lab, addresses, tmp_path):
    before = dns_query(addresses["lab-dr1"], f"epoch.{DOMAIN}", "TXT")[1]
    failed = play(tmp_path, "main", "lab-dr1", dns_failover_contact="a..b", preflight_passed=True)
    assert failed.returncode == 2
    assert "gdnsd rejects" in failed.stdout
    assert dns_query(addresses["lab-dr1"], f"epoch.{DOMAIN}", "TXT")[1] == before
    assert "a..b" not in lab.host("lab-dr1").check_output("cat /etc/holdfast/dns_failover/*.zone /etc/gdnsd/zones/*")


def test_such_a_pending_edit_does_not_block_a_move(tmp_path):
    move = {"dns_failover_region": "west", "dns_failover_epoch": 1000}
    done = play(tmp_path, "check_point", "lab-dr1", dns_failover_contact="a..b", **move)
    assert done.returncode == 0, done.stdout
