"""Backups are uploaded, hosts cannot delete them, corruption is detected, and restored data matches the original.

The append-only tests run on the hosts with their real credentials, using both restic and plain HTTP requests.
"""

import json
import re
import time
import uuid

import pytest

from tests.support import ROOT
from tests.support.lab.backed_up import ACCESS, back_up, nodes, with_nodes, write_and_back_up
from tests.support.lab.clients import play
from tests.support.lab.period_report import reported_runs
from tests.support.lab.regions import runbook
from tests.support.lab.scripts import script_command
from tests.support.waiting import wait_for

KEEP = "/usr/local/lib/holdfast/holdfast-backup-keep"
REPOSITORIES = "/srv/holdfast/restic"
RESTIC = (
    f"restic --repository-file {ACCESS}/repository --password-file {ACCESS}/password --cacert {ACCESS}/ca.pem "
    "--retry-lock 2m --quiet"
)
#: Runs restic on the operations host as the backup server's user, who owns the files.
LOCAL = f"runuser -u restic-rest-server -- restic --no-cache --retry-lock 2m --quiet -r {REPOSITORIES}"
METRICS = "/var/lib/prometheus/node-exporter"


def request_statuses(host, *requests: str, stranger: bool = False) -> dict[str, int]:
    lines = "\\n".join(requests)
    output = host.check_output(
        f"printf '{lines}\\n' | {script_command('backup_requests.py')} {'stranger' if stranger else ''}"
    )
    return {line.rsplit(" ", 1)[0]: int(line.rsplit(" ", 1)[1]) for line in output.splitlines()}


def as_server(ops, command: str) -> str:
    return f"cat /etc/holdfast/backup_server/repository_password | {LOCAL}/{command}"


def snapshots(ops, name: str) -> list[str]:
    return [s["id"] for s in json.loads(ops.check_output(as_server(ops, f"{name} snapshots --json")))]


@pytest.fixture(scope="module")
def ops(lab):
    return lab.host("lab-ops1")


@pytest.fixture(scope="module")
def backed_up(lab):
    """A drill compares only the keys of the last census, and the lab took its daily one while it was empty."""
    write_and_back_up(lab)
    for name in lab.serving:
        [node] = nodes(host := lab.host(name))
        host.check_output(
            f"holdfast backup collect {node} --data /srv/holdfast/redis/{node} --store /srv/holdfast/backup/{node} "
            "--census"
        )
    back_up(lab, lab.serving)


def test_a_second_run_changes_nothing_and_check_mode_works(backed_up):
    for arguments in ([], ["--check"]):
        again = play("playbooks/backup.yml", *arguments)
        assert again.returncode == 0, again.stdout[-4000:]
        assert not re.search(r"changed=[1-9]", again.stdout), again.stdout[-4000:]


def test_playbook_does_nothing_when_backups_are_disabled(lab):
    done = play("playbooks/backup.yml", variables={"backup_wanted": False})
    assert done.returncode == 0 and not re.search(r"(ok|changed)=[1-9]", done.stdout), done.stdout[-2000:]


def test_every_node_has_a_backup_and_a_recent_success_metric(lab, ops, backed_up):
    expected = {(name, node) for name in with_nodes(lab) for node in nodes(lab.host(name))}
    listed = [json.loads(line) for line in ops.check_output(f"{KEEP} list").splitlines()]
    assert {(one["host"], one["node"]) for one in listed} == expected and len(expected) == 6
    for name, node in expected:
        metrics = lab.host(name).check_output(f"cat {METRICS}/holdfast_backup_{node}.prom")
        newest = re.search(rf'^holdfast_backup_last_success_timestamp_seconds{{node="{node}"}} (\d+)$', metrics, re.M)
        assert newest and time.time() - int(newest[1]) < 600, metrics
        assert f'holdfast_backup_last_run_success{{node="{node}"}} 1' in metrics


def test_the_timer_makes_backups_by_itself(lab, ops, backed_up):
    host, before = lab.host("lab-a1"), len(snapshots(ops, "lab-a1"))
    assert host.check_output("systemctl is-active holdfast-backup@db_g1.timer") == "active"
    wait_for("a new backup", lambda: len(snapshots(ops, "lab-a1")) != before, 300, pause=5)


def test_a_host_can_neither_delete_nor_overwrite_backups(lab, ops, backed_up):
    host, before = lab.host("lab-a1"), snapshots(ops, "lab-a1")
    pack = ops.check_output(f"cd {REPOSITORIES}/lab-a1/data && ls -d */* | head -1").split("/")[1]
    own = [f"lab-a1/data/{pack}", "lab-a1/config", f"lab-a1/snapshots/{before[0]}"]
    statuses = request_statuses(
        host,
        *[f"{method} {path}" for path in own for method in ("DELETE", "POST", "GET")],
        "GET lab-b1/config",
        "DELETE lab-b1/config",
    )
    assert {status for request, status in statuses.items() if request.startswith(("DELETE", "POST"))} <= {401, 403}, (
        statuses
    )
    assert all(statuses[f"GET {path}"] == 200 for path in own), (
        "control: the host must be able to read its own repository"
    )
    assert statuses["GET lab-b1/config"] == 401
    assert set(request_statuses(host, f"GET {own[0]}", stranger=True).values()) == {401}
    host.run(f"{RESTIC} forget --keep-last 1 --prune")
    host.run(f"{RESTIC} forget {before[0]}")
    assert set(snapshots(ops, "lab-a1")) >= set(before)
    ops.check_output(as_server(ops, "lab-a1 check --read-data"))


def test_firewall_blocks_the_backup_server_for_other_machines(lab, ops, backed_up):
    """The firewall admits only hosts that run Redis nodes, which excludes the control machine."""
    with pytest.raises(OSError, match=r"timed out|Timeout"):
        lab.client(None).get(f"https://{lab.hosts['lab-ops1']['address']}:8100/", timeout=3)


def test_a_flipped_bit_in_the_repository_is_noticed(ops, backed_up):
    copy = f"{REPOSITORIES}/.flipped"
    ops.check_output(f"rm -rf {copy} && cp -a {REPOSITORIES}/lab-a1 {copy}")
    try:
        ops.check_output(as_server(ops, ".flipped check --read-data"))
        pack = ops.check_output(f"ls -S {copy}/data/*/* | head -1")
        ops.check_output(f"{script_command('flip_bit.py')} {pack}")
        found = ops.run(as_server(ops, ".flipped check --read-data"))
        assert found.rc != 0 and "repository contains errors" in found.stderr + found.stdout
    finally:
        ops.check_output(f"rm -rf {copy}")


def test_restore_drill_verifies_every_node(lab, ops, backed_up):
    done, record = runbook("restore_drill")
    assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-4000:]
    assert record["operator_name"] and record["operator_key"] in ops.check_output(
        "journalctl --unit ssh --grep Accepted"
    )
    restored = {(one["host"], one["node"]): one for one in record["facts"]["restores"]}
    assert len(restored) == 6 and all(one["event"] == "RESTORE_VERIFIED" for one in restored.values())
    for node in (("lab-a1", "db_g1"), ("lab-b1", "db_g2"), ("lab-c1", "db_g3")):
        assert restored[node]["compared"] >= 100 and len(restored[node]["load_seconds"]) == 3, restored[node]
    metrics = ops.check_output(f"cat {METRICS}/holdfast_backup_server.prom")
    assert 'holdfast_backup_verified_restore_last_run_success{host="lab-a1",node="db_g1"} 1' in metrics
    assert ops.run("test -e /srv/holdfast/restore_drill").rc != 0, "the drill left files behind"


def test_a_scheduled_restore_test_reaches_the_report(ops, backed_up, tmp_path):
    ops.check_output("systemctl start holdfast-restore-drill")
    run = reported_runs(tmp_path)[-1]
    assert run["kind"] == "restore_test" and run["covers"] and run["operator"].startswith("automatic@"), run
    assert len(json.loads((tmp_path / "evidence" / run["run"] / "record.json").read_text())["facts"]["restores"]) == 6


def test_audit_log_of_every_host_can_be_restored_from_the_archive(lab, ops, backed_up):
    for name in lab.hosts:
        lab.host(name).check_output("systemctl start holdfast-logs-archive")
    today = ops.check_output("date --utc +%F")
    try:
        ops.check_output(f"{KEEP} logs {today} /run/archived")
        found = ops.check_output(f"wc --lines /run/archived/*/{today}.jsonl")
        assert all(re.search(rf"[1-9]\d* /run/archived/{name}/", found) for name in lab.hosts), found
    finally:
        ops.check_output("rm -r /run/archived")


def test_checklist_passes_for_recent_and_tested_backups(backed_up):
    """See serving/test_verify.py for the checklist on a lab that may have no backups yet."""
    done = play("playbooks/verify.yml")
    verdicts = {item["item"]: item for item in json.loads((ROOT / ".lab/evidence/verify.json").read_text())["items"]}
    for item in (
        "Backups are made and recent",
        "A restore was proven within a week",
        "Open ports are the declared ones",
    ):
        assert verdicts[item]["verdict"] == "PASS", (verdicts[item], done.stdout[-2000:])


@pytest.mark.parametrize(
    ("arguments", "message", "verdict"),
    [
        ({"host": "nobody"}, "There is no backup of node all of host nobody", "failed"),
        ({"to": "yesterday"}, "-e to='yesterday'", None),  # an invalid time is refused before a record exists
        ({"to": "2020-01-01T00:00:00Z", "host": "lab-a1"}, "is before the first", "failed"),
        ({"to": "2090-01-01T00:00:00Z", "host": "lab-a1"}, "is after the newest backup", "failed"),
    ],
)
def test_restore_drill_refuses_an_unknown_host_or_unavailable_time(backed_up, arguments, message, verdict):
    done, record = runbook("restore_drill", **arguments)
    assert done.returncode != 0 and message in " ".join(done.stdout.split()), done.stdout[-3000:]
    assert record.get("verdict") == verdict


def test_corrupted_backup_fails_the_restore_drill(lab, ops, backed_up):
    """A host uploads a snapshot with a flipped bit in each file.

    As a control, the drill passes once that snapshot is removed.
    """
    host, place, store = (
        lab.host("lab-a1"),
        f"/srv/holdfast/doctored-{uuid.uuid4()}/db_g1",
        "/srv/holdfast/backup/db_g1",
    )
    before = snapshots(ops, "lab-a1")
    host.check_output("systemctl stop holdfast-backup@db_g1.timer")
    try:
        host.check_output(f"mkdir -p {place} && cp -a {store}/sets {store}/files {place}")
        host.check_output(f"find {place}/files -type f -not -path '*/census/*' | xargs {script_command('flip_bit.py')}")
        host.check_output(f"{RESTIC} backup --host lab-a1 --tag db_g1 {place}/sets {place}/files")
        done, record = runbook("restore_drill", host="lab-a1", node="db_g1")
        assert done.returncode != 0 and record["verdict"] == "failed", done.stdout[-3000:]
        assert "checksum mismatch" in record["facts"]["restores"][0]["why"]
        assert 'last_run_success{host="lab-a1",node="db_g1"} 0' in ops.check_output(
            f"cat {METRICS}/holdfast_backup_server.prom"
        )
    finally:
        for surplus in set(snapshots(ops, "lab-a1")) - set(before):
            ops.check_output(as_server(ops, f"lab-a1 forget {surplus}"))
        host.check_output(
            f"rm -rf {place} && systemctl start holdfast-backup@db_g1.timer && systemctl start holdfast-backup@db_g1"
        )
    done, record = runbook("restore_drill", host="lab-a1", node="db_g1")
    assert done.returncode == 0 and record["verdict"] == "passed", done.stdout[-3000:]


def test_pruning_keeps_recent_snapshots_and_backups_continue(lab, ops, backed_up):
    before = snapshots(ops, "lab-a1")
    ops.check_output("systemctl start holdfast-backup-keep")
    assert set(snapshots(ops, "lab-a1")) >= set(before)
    metrics = ops.check_output(f"cat {METRICS}/holdfast_backup_server.prom")
    assert 'holdfast_backup_check_last_success_timestamp_seconds{host="lab-a1"}' in metrics
    lab.host("lab-a1").check_output("systemctl start holdfast-backup@db_g1")
    assert len(snapshots(ops, "lab-a1")) > len(before)
