"""Backups to an SFTP server and an S3 bucket outside the lab: upload, maintenance and restore."""

import json
import re

import pytest

from tests.support.lab.backed_up import back_up, nodes, with_nodes, write_and_back_up
from tests.support.lab.clients import play
from tests.support.lab.regions import runbook
from tests.support.repositories.servers import KINDS, served

KEEP = "/usr/local/lib/holdfast/holdfast-backup-keep"
METRICS = "/var/lib/prometheus/node-exporter"


@pytest.fixture(scope="module")
def backed_up(lab):
    write_and_back_up(lab)


@pytest.fixture(scope="module", params=KINDS)
def elsewhere(request, lab, backed_up, tmp_path_factory):
    """Point backups at an external server, with separate credentials per host, and back up every node to it."""
    gateway = re.sub(r"\.\d+$", ".1", lab.hosts["lab-ops1"]["address"])
    with served(request.param, gateway) as server:
        access = {name: server.authorize(tmp_path_factory.mktemp(name)) for name in [*with_nodes(lab), "lab-ops1"]}
        variables = {
            "backup_repository": server.url,
            "keys_of": access,
            "backup_access": "{{ keys_of[inventory_hostname] }}",
        }
        if server.ca:
            variables["backup_ca_file"] = server.ca
        made = play("playbooks/backup.yml", variables=variables)
        assert made.returncode == 0, made.stdout[-4000:]
        back_up(lab, with_nodes(lab))
        yield server, variables


def test_every_node_is_in_the_repository_and_a_second_run_changes_nothing(lab, elsewhere):
    server, variables = elsewhere
    expected = {(name, node) for name in with_nodes(lab) for node in nodes(lab.host(name))}
    listed = [json.loads(line) for line in lab.host("lab-ops1").check_output(f"{KEEP} list").splitlines()]
    assert {(one["host"], one["node"]) for one in listed} == expected and len(expected) == 6
    assert sorted(path.name for path in server.repositories.iterdir()) == ["_inventory", *sorted(lab.hosts)]
    assert [path.name for path in (server.repositories / "lab-ops1").iterdir()] == ["logs"], (
        "lab-ops1 must back up only its logs"
    )
    again = play("playbooks/backup.yml", variables=variables)
    assert again.returncode == 0 and not re.search(r"changed=[1-9]", again.stdout), again.stdout[-4000:]


def test_operations_host_checks_the_external_repository(lab, elsewhere):
    ops = lab.host("lab-ops1")
    ops.check_output("systemctl start holdfast-backup-keep")
    metrics = ops.check_output(f"cat {METRICS}/holdfast_backup_server.prom")
    for name in with_nodes(lab):
        assert f'holdfast_backup_check_last_success_timestamp_seconds{{host="{name}"}}' in metrics


def test_restore_drill_verifies_every_node_from_the_external_repository(lab, elsewhere):
    done, record = runbook("restore_drill")
    assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-4000:]
    assert [one["event"] for one in record["facts"]["restores"]] == ["RESTORE_VERIFIED"] * 6


def test_node_is_restored_from_the_external_repository(lab, elsewhere):
    host = lab.host("lab-a1")
    before = int(host.check_output("docker exec db_g1 redis-cli dbsize"))
    try:
        done, record = runbook(
            "restore_node", host="lab-a1", node="db_g1", to="newest", restore_from="repository", confirm="db_g1"
        )
        assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-4000:]
        assert record["facts"]["restored"]["source"] == "repository"
        assert host.check_output("docker exec db_g1 redis-cli --raw hget holdfast:guard state") == "member"
        assert int(host.check_output("docker exec db_g1 redis-cli dbsize")) > before * 0.9
    finally:
        host.check_output("rm -rf /srv/holdfast/redis/db_g1.before-*")


def test_restore_drill_fails_when_the_server_is_down(lab, elsewhere):
    """Negative control: with the external backup server stopped, the drill must not find a backup anywhere else."""
    server, _variables = elsewhere
    server.stop()
    try:
        done, record = runbook("restore_drill", host="lab-a1", node="db_g1")
        assert done.returncode != 0 and record["verdict"] == "failed", done.stdout[-3000:]
        assert "connection refused" in done.stdout.lower()
    finally:
        server.start()
