"""Wrong inventory values and changes made by hand, on a serving lab.

Each is refused, stops at the first zone or is repaired, and the other zones fail no request.
"""

import contextlib
import json
import os
import re
import shlex
import signal
import socket
import subprocess

import pytest

from tests.support import ROOT
from tests.support.lab.clients import USERS_ENVIRONMENT, Client, play, wait_until_ready
from tests.support.lab.drift import CHANGES, DEPLOYED_AGAIN, differences, health
from tests.support.lab.measured import hosts_first
from tests.support.lab.regions import runbook
from tests.support.programs import succeeded
from tests.support.waiting import wait_on_lab

FIRST, SECOND, LAST = "lab-a1", "lab-b1", "lab-c1"
FIREWALL = ("playbooks/hosts.yml", "--tags=firewall")
NODES, APP, EDGE = (("playbooks/zones.yml", f"--tags={role}") for role in ("redis_node", "app", "edge"))
TOO_SMALL = {"redis_node_maxmemory_bytes": 16 << 20, "redis_node_memory_limit_bytes": 1 << 30}


def on(host, command):
    return succeeded(
        subprocess.run(["docker", "exec", host, "sh", "-c", command], capture_output=True, text=True)
    ).stdout.strip()


def deployed(*hosts):
    """The hosts' loaded firewall rules, containers and limits."""
    containers = "docker inspect --format '{{.Id}} {{.HostConfig.Memory}} {{.HostConfig.NanoCpus}}'"
    containers += " $(docker ps -q -f name=^db_ -f name=^app_ -f name=^edge)"
    maxmemory = "docker exec $(docker ps -ql -f name=^db_) redis-cli config get maxmemory"
    return [on(host, f"nft list table inet holdfast | head -n 2 && {containers} && {maxmemory}") for host in hosts]


def stopped(done):
    """The hosts on which a run failed, and the overrides that it offers."""
    assert done.returncode == 2, done.stdout[-4000:] + done.stderr
    print(re.findall(r"^fatal: .*", done.stdout, re.MULTILINE)[0])
    overrides = ",".join(re.findall(r"accept_changes=([a-z,]+)", done.stdout))
    return re.findall(r"^(\S+) +: .* failed=[1-9]", done.stdout, re.MULTILINE), set(filter(None, overrides.split(",")))


@contextlib.contextmanager
def load_on(lab, *zones):
    clients = [Client(lab, edge, mode) for edge in lab.edges if edge["zone"] in zones for mode in ("cp", "ap")]
    with hosts_first():
        for client in clients:
            client.start()
        try:
            yield
        finally:
            for client in clients:
                client.stopping.set()
                client.join()
    failed = [failure for client in clients for failure in client.failed]
    print(f"RESULT {sum(client.done for client in clients)} writes read back through {zones}, {len(failed)} failed")
    assert not failed and all(client.done > 10 for client in clients)


@pytest.fixture
def others_unharmed(lab):
    wait_until_ready(lab)
    before = deployed(SECOND, LAST)
    with load_on(lab, "b"):
        yield
    assert deployed(SECOND, LAST) == before


@pytest.fixture
def application(lab):
    """Connects to the first zone from an address of its own, because the control machine's is always admitted."""
    edge = lab.hosts[FIRST]["address"]
    source = f"{edge.rpartition('.')[0]}.200"
    subprocess.run(["ip", "address", "replace", f"{source}/32", "dev", "lo"], check=True)
    yield lambda: socket.create_connection((edge, 5001), 3, (source, 0)).close()
    subprocess.run(["ip", "address", "delete", f"{source}/32", "dev", "lo"], check=True)


@pytest.fixture
def data_on_first_node():
    on(FIRST, "docker exec db_g1 redis-cli -e setrange ballast 100000000 x")
    yield
    on(FIRST, "docker exec db_g1 redis-cli -e del ballast")


@pytest.mark.parametrize(
    ("command", "mistake", "kind"),
    [
        (FIREWALL, {"firewall_openings": [{"name": "web", "ports": [8080], "from": ["any"]}]}, "ports"),
        (EDGE, {"edge_cp_port": 443}, "ports"),
        (("playbooks/site.yml",), {"public_domain": "kv.exmaple.test"}, "names"),
    ],
    ids=["a replaced list", "another port", "a misspelt domain"],
)
def test_preflight_refuses(others_unharmed, command, mistake, kind):
    before = deployed(FIRST)
    assert kind in stopped(play(*command, variables=mistake))[1] and deployed(FIRST) == before


def test_an_armed_witness_is_not_removed(others_unharmed):
    on(FIRST, "holdfast region auto on")
    try:
        assert stopped(play(*APP, variables={"witness_wanted": False}))[1] == {"failover"}
    finally:
        on(FIRST, "holdfast region auto off")


def test_a_client_is_locked_out_only_on_purpose(others_unharmed, application):
    mistake = {"served_networks": ["198.51.100.0/24"]}
    application()
    assert stopped(play(*FIREWALL, variables=mistake)) == ([FIRST], {"clients"})
    application()
    succeeded(play(*FIREWALL, "--limit", FIRST, variables=mistake | {"accept_changes": "clients"}))
    with pytest.raises(TimeoutError):
        application()
    succeeded(play(*FIREWALL, "--limit", FIRST))
    application()


def test_rules_that_cut_the_nodes_off_are_rolled_back(others_unharmed):
    before = deployed(FIRST)
    assert stopped(play(*FIREWALL, variables={"node_addresses": ["198.51.100.0/24"]})) == ([FIRST], {"health"})
    assert deployed(FIRST) == before


def test_a_memory_limit_below_the_data_is_refused_and_if_forced_undone(others_unharmed, data_on_first_node):
    before = deployed(FIRST)
    assert stopped(play(*NODES, variables=TOO_SMALL)) == ([FIRST], {"memory"})
    forced = TOO_SMALL | {"accept_changes": "memory", "safeguards_wait_seconds": 10}
    assert stopped(play(*NODES, variables=forced)) == ([FIRST], {"health"})
    assert deployed(FIRST) == before


def test_a_repeated_run_stops_at_the_same_zone_and_the_suggested_command_repairs_it(lab, others_unharmed):
    for _ in range(2):
        done = play(*EDGE, variables={"edge_bind_address": "127.0.0.1", "safeguards_wait_seconds": 10})
        assert stopped(done) == ([FIRST], {"health"})
    command = shlex.split(re.search(rf"holdfast-deploy (zones .*?{FIRST})", done.stdout)[1])
    succeeded(
        subprocess.run([ROOT / "bin/holdfast-deploy", *command], env=USERS_ENVIRONMENT, capture_output=True, text=True)
    )
    wait_until_ready(lab)
    assert on(FIRST, "ls /etc/holdfast/rollout") == ""


def test_a_broken_zone_goes_first_and_its_recreated_node_gets_the_current_limits(lab):
    wait_until_ready(lab)
    on(LAST, "docker stop db_g3 && docker rm db_g3")
    with load_on(lab, "b"):
        done = succeeded(play(*NODES, variables={"redis_node_cpus": "1.5"}))
    assert re.search(r"PLAY \[Deploy the Redis nodes\].*?ok: \[(\S+)\]", done.stdout, re.DOTALL)[1] == LAST
    assert ['cpus: "1.5"' in on(host, "cat /opt/holdfast/redis_node.yaml") for host in (FIRST, LAST)] == [False, True]


@contextlib.contextmanager
def pending(**edit):
    """An edit of the inventory that nobody has deployed. With -e, it would count as the operator's wish."""
    file = ROOT / "inventories/lab/group_vars/all/zz_pending.yml"
    file.write_text(json.dumps(edit))
    try:
        yield
    finally:
        file.unlink()


def test_patching_and_a_rollback_leave_pending_edits_alone(lab):
    new_value = 5001 + os.getpid() % 1000  # one that an earlier run has rolled back would be refused
    succeeded(play(*APP, variables={"app_max_staleness_ms": new_value}))
    edit = {"edge_cp_port": 5443, "public_domain": "kv.exmaple.test", "witness_wanted": False}
    settings = "grep -hE 'WITNESS|NODES|:5001' /opt/holdfast/app.yaml /opt/holdfast/edge.yaml"
    before = on(FIRST, settings)
    with pending(**edit):
        with load_on(lab, "a", "b", "c"):
            succeeded(runbook("roll_back", to="previous")[0])
        on(FIRST, "touch /run/reboot-required")
        with load_on(lab, "b"):
            done = succeeded(runbook("update_hosts", confirm="update")[0])
        assert "not verified" not in done.stdout
        assert stopped(runbook("rotate_certificates", renew="leaves", confirm="leaves")[0])[1] == {"ports", "names"}
    assert on(FIRST, settings) == before
    assert 'MAX_STALENESS_MS: "5000"' in on(FIRST, "cat /opt/holdfast/app.yaml")


def test_turning_forwarding_off_is_refused(others_unharmed):
    done = play("playbooks/hosts.yml", variables={"baseline_sysctl": {"net.ipv4.ip_forward": 0}})
    assert stopped(done)[1] == set()
    assert on(FIRST, "sysctl -n net.ipv4.ip_forward") == "1"


def test_after_a_flushed_ruleset_health_names_the_fix_and_no_outage(lab, others_unharmed):
    on(FIRST, "nft flush ruleset")
    findings = health(lab, FIRST)["findings"]
    assert [finding["code"] for finding in findings] == ["HostDriftCritical", "HostDrift"]
    merged = play("playbooks/health.yml").stdout
    assert "systemctl restart docker" in merged
    assert "docker restart db_g1" not in merged
    for finding in findings:
        on(FIRST, finding["next"])
    wait_until_ready(lab)


def test_site_repairs_every_change_and_one_alert_names_the_host(lab):
    def alerts():
        return [one for one in health(lab, SECOND)["findings"] if one["labels"].get("differences")]

    wait_until_ready(lab)
    with load_on(lab, "b"):
        for command in (DEPLOYED_AGAIN | CHANGES).values():
            on(LAST, command)
        on(FIRST, "docker exec db_g1 redis-cli config set appendfsync no")
        assert differences(lab, LAST).keys() == (DEPLOYED_AGAIN | CHANGES).keys()
        listed = succeeded(play("playbooks/hosts.yml", "--check", "--tags=inspection")).stdout
        assert "db_g1 runs with appendfsync no" in listed
        wait_on_lab("both hosts' alerts fire", lambda: len(alerts()) == 2, 600)
        assert {(one["code"], one["labels"]["instance"]) for one in alerts()} == {
            ("HostDriftCritical", host) for host in (FIRST, LAST)
        }
        succeeded(play("playbooks/site.yml"))
    assert differences(lab, FIRST) == differences(lab, LAST) == {}
    wait_on_lab("the alerts end", lambda: not alerts(), 90)


def test_site_fails_if_it_leaves_a_zone_that_does_not_serve(lab, others_unharmed):
    on(FIRST, "iptables -I FORWARD -j DROP")
    try:
        done = play("playbooks/site.yml", "--tags=inspection", variables={"safeguards_wait_seconds": 10})
    finally:
        on(FIRST, "iptables -D FORWARD -j DROP")
    assert stopped(done)[0] == [FIRST]


def test_a_deployment_excludes_others_and_stops_for_a_failover(lab, tmp_path):
    wait_until_ready(lab)
    log = tmp_path / "zones.log"
    with log.open("w") as output:
        options = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output, "start_new_session": True}
        run = subprocess.Popen([ROOT / ".venv/bin/ansible-playbook", *APP], cwd=ROOT, env=USERS_ENVIRONMENT, **options)
    wait_on_lab("the deployment has checked the zones", lambda: "PLAY [Detect the data format]" in log.read_text(), 180)
    os.kill(run.pid, signal.SIGSTOP)
    try:
        holder = json.loads(on(FIRST, "cat /etc/holdfast/deployment.lock"))["holder"]
        for refused in (play(*EDGE, "--limit", LAST), runbook("heal_data", confirm="east")[0]):
            assert refused.returncode == 2 and f"take_over_lock={holder}" in refused.stdout, refused.stdout[-3000:]
        succeeded(runbook("dr_failover", to="west", confirm="west")[0])
    finally:
        os.kill(run.pid, signal.SIGCONT)
    assert run.wait(300) == 2 and "region epoch rose" in log.read_text(), log.read_text()[-3000:]
    assert on(FIRST, "docker ps -q -f name=^app_cp") == "", "the fenced zone must stay stopped"
    succeeded(runbook("dr_failback", to="east", confirm="east", replay="none")[0])
