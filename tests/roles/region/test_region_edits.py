"""Inventory edits that would change the quorum, and so risk acknowledged writes, are refused.

Uses real tasks and Redis nodes.
"""

import json
import os
import subprocess

import pytest
from holdfast_ops.region import edits as edits_filters

from tests.support import ROOT
from tests.support.containers import LIST_RUNNING, redis_cli
from tests.support.plays import run_play
from tests.support.redis_tasks import node, port_of
from tests.support.role_modules import load
from tests.support.stubs import Reply, Stub

PLAY = [
    {
        "hosts": "all",
        "gather_facts": False,
        "environment": {"HOST": "{{ inventory_hostname }}"},
        "tasks": [
            {"ansible.builtin.import_role": {"name": "region", "tasks_from": "recorded"}},
            {"name": "Touch a host", "ansible.builtin.command": "true"},
        ],
    }
]
THREE, FIVE = ("db_g1", "db_g2", "db_g3"), ("db_g1", "db_g2", "db_g3", "db_g4", "db_g5")


class Hosts:
    """A region deployed with the nodes ``names``, one per zone: host a has db_g1, and so on."""

    def __init__(self, place, names):
        self.place, self.running = place, []
        self.ports, self.containers, self.settings = {}, {}, {}
        rules = {
            "ps --format *": lambda call: self.containers.get(call.env["HOST"], Reply(code=1)),
            "container inspect * app_cp_1": lambda call: self.settings.get(call.env["HOST"], Reply(code=1)),
            "exec db_g? timeout 3 redis-cli *": lambda call: redis_cli(self.ports[call.args[1]])(call),
        }
        self.docker = Stub(place / "docker", rules)
        for host, name in zip("abcde", names, strict=False):
            (place / host).mkdir()
            process, client = node(place / host / "data")
            self.running.append(process)
            guard = {
                "state": "member",
                "region": "east",
                "node": name,
                "region_epoch": 1,
                "membership_epoch": 1,
                "nodes": ",".join(names),
            }
            client.hset("holdfast:guard", mapping=guard | {"confirmed": client.info("server")["run_id"]})
            self.ports[name], self.containers[host] = port_of(client), f"app_cp_1\n{name}"
            self.serves_with(host, names)

    def serves_with(self, host, names, region="east"):
        settings = ["PATH=/bin", f"REGION={region}", "NODES=" + ",".join(f"{n}=192.0.2.1:6379" for n in names)]
        self.settings[host] = json.dumps(settings)

    def stop(self):
        for process in self.running:
            process.terminate()
            process.wait()

    def site(self, names, *arguments, tasks="recorded"):
        """Run with an inventory that has these nodes. Returns (whether the check passed, output)."""
        local = {"region": "east", "region_other": "west", "region_export_file": "/dev/null"}
        local["region_nodes"] = [{"name": n, "host": h} for h, n in zip("abcde", names, strict=False)]
        play = json.dumps(PLAY).replace("recorded", tasks)
        path = f"{self.place}:{os.environ['PATH']}"
        done = run_play(
            self.place, play, *arguments, hosts=dict.fromkeys("abcde"[: len(names)]), variables=local, PATH=path
        )
        output = " ".join((done.stdout + done.stderr).split())
        assert ("Touch a host" in output) == (done.returncode == 0), output
        return done.returncode == 0, output


@pytest.fixture
def deployed(tmp_path):
    made = []

    def deploy(names):
        made.append(Hosts(tmp_path, names))
        return made[0]

    yield deploy
    for hosts in made:
        hosts.stop()


def test_adding_zones_is_refused_before_any_change(deployed):
    hosts = deployed(THREE)
    passed, output = hosts.site(FIVE)
    assert (
        not passed
        and "the inventory adds db_g4, db_g5; according to their guards the nodes are db_g1, db_g2, db_g3" in output
    ), output
    assert hosts.site(THREE[::-1][1:] + THREE[2:])[0] is False, "swapping the first two zones must be refused too"
    assert hosts.site(THREE)[0]


def test_removing_zones_is_refused_even_with_nodes_down_or_with_check_and_limit(deployed):
    hosts = deployed(FIVE)
    hosts.running[0].terminate()
    hosts.running[1].terminate()
    for arguments in ([], ["--check", "--limit", "a"]):
        passed, output = hosts.site(THREE, *arguments)
        assert not passed and "the inventory leaves out db_g4, db_g5" in output, output


def test_an_edit_is_detected_from_the_settings_if_guards_have_no_node_list(deployed):
    hosts = deployed(THREE)
    for port in hosts.ports.values():
        subprocess.run(
            ["redis-cli", "-p", str(port), "hdel", "holdfast:guard", "nodes"], check=True, capture_output=True
        )
    passed, output = hosts.site(FIVE)
    assert (
        not passed
        and "adds db_g4, db_g5; according to the service's settings the nodes are db_g1, db_g2, db_g3" in output
    ), output
    assert hosts.site(THREE)[0]


def test_a_runbook_refuses_an_undeployed_edit_before_fencing(deployed):
    hosts = deployed(())
    follower = {
        "reachable": True,
        "role": "replica",
        "link": "up",
        "state": "member",
        "region": "west",
        "region_epoch": 1,
        "lag_seconds": 0.1,
    }
    status = {"region": "east", "epoch": 1, "nodes": dict.fromkeys(FIVE, follower), "peers": {}}
    hosts.docker.add({LIST_RUNNING: "app_cp_1", "exec app_cp_1 holdfast region status*": json.dumps(status)})
    passed, output = hosts.site(THREE, tasks="plan")
    assert not passed and "db_g1, db_g2, db_g3 in east, but db_g1, db_g2, db_g3, db_g4, db_g5" in output, output
    assert hosts.site(FIVE, tasks="plan")[0]


def test_the_first_deployment_accepts_any_nodes(deployed):
    assert deployed(()).site(FIVE)[0]


def test_settings_are_read_from_the_compose_file_if_the_container_is_gone(tmp_path, monkeypatch):
    module = load("region", "region_recorded")
    monkeypatch.setenv("PATH", str(tmp_path))
    assert module.settings(str(tmp_path / "app.yaml")) == {}
    (tmp_path / "app.yaml").write_text(
        "x-settings: &settings\n  REGION: east\n  NODES: db_g1=192.0.2.1:6379,db_g2=192.0.2.2:6379\n\n"
        "  LOCAL_NODE: db_g1\n"
    )
    held = module.settings(str(tmp_path / "app.yaml"))
    assert (held["REGION"], module.names(held["NODES"])) == ("east", ["db_g1", "db_g2"])
    assert {"REGION", "NODES", "PEER_NODES"} <= set(module.settings(str(ROOT / "roles/app/templates/app.yaml.j2"))), (
        "the real template must define these settings"
    )


def edits(*hosts, names=THREE, others=THREE):
    """Return the refusals for an inventory with the nodes `names` on hosts a, b, ..., given each host's report."""
    nodes = [{"name": n, "host": h} for h, n in zip("abcde", names, strict=False)]
    return edits_filters.region_edits(
        {
            h: {"region": "east", "nodes": nodes, "others": others, "said": s}
            for h, s in zip("abcde", hosts, strict=False)
        }
    )


def report(*names, guards=None, **more):
    return {"region": "east", "nodes": list(names), "peers": list(THREE), "guards": guards or {}} | more


def guard(**more):
    return {
        "state": "member",
        "region": "east",
        "region_epoch": 1,
        "membership_epoch": 1,
        "nodes": list(THREE),
        "confirmed": True,
    } | more


def test_without_guard_records_the_majority_of_hosts_decides_the_node_list():
    three, five = report(*THREE), report(*FIVE)
    assert edits(five, five, three, five, five, names=FIVE) == [], (
        "one host with an outdated node list must be outvoted"
    )
    [refusal] = edits(five, five, three)
    assert "leaves out db_g4, db_g5" in refusal
    assert edits(report(), report(), report()) == []


def test_editing_the_node_list_suggests_change_zones_and_a_running_zone_change_blocks_playbooks():
    [refusal] = edits(report(*THREE), names=FIVE)
    assert "runbooks/change_zones.yml" in refusal
    [refusal] = edits(report(*FIVE), report(*FIVE, changing=True), names=FIVE)
    assert "zone change is in progress" in refusal


def test_the_highest_membership_epoch_wins():
    old, new = (
        report(*FIVE, guards={"db_g1": guard(nodes=list(FIVE))}),
        report(*FIVE, guards={"db_g2": guard(membership_epoch=2)}),
    )
    assert edits(old, new) == []
    assert len(edits(old, new, names=FIVE)) == 1


def test_moving_a_host_or_a_node_is_refused():
    [refusal] = edits(report(*THREE, region="west"))
    assert "a was deployed in region west" in refusal and "the inventory has it in east" in refusal
    [refusal] = edits(report(*THREE, guards={"db_g2": guard()}))
    assert "db_g2 runs on a, but the inventory has it on b" in refusal and "docker stop db_g2" in refusal


def test_the_other_region_can_be_removed_only_while_this_one_is_active():
    serves = report(*THREE, guards={"db_g1": guard()})
    assert edits(serves, others=[]) == []
    second, healed = (
        report(*THREE, guards={"db_g2": guard()}),
        report(*THREE, guards={"db_g3": guard(state="recovering")}),
    )
    assert edits(serves, second, healed, others=[]) == [], "a region with a voting majority must count as active"
    assert len(edits(serves, report(*THREE), healed, others=[])) == 1
    for one in (
        report(*THREE),
        *(
            report(*THREE, guards={"db_g1": guard(**more)})
            for more in ({"region": "west"}, {"state": "fenced"}, {"confirmed": False})
        ),
    ):
        [refusal] = edits(one, others=[])
        assert "only the region east" in refusal
        assert edits(one) == []
