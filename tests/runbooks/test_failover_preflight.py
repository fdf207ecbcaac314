"""The checks that a failover or failback makes before its point of no return.

Real runbooks, with the stubs of runbook_stage.py.
"""

import os
import re
import socket
import time

import pytest
from holdfast.evidence import drill

from tests.support.containers import LIST_RUNNING, app_instance
from tests.support.runbook_stage import RUNBOOK_ARGUMENTS, Stage, entries, phase_of, plays, use_real_tasks
from tests.support.service.cluster import PASSWORD
from tests.support.service.two_regions import NAMES
from tests.support.stubs import Stub
from tests.support.waiting import wait_for

SWITCHING = {"region/fence", "region/hand_over", "region/switchover", "dns_failover/point", "redis_node/promote"}
HOST_CHECKS = {"region/skip_broken", "region/switchover_idle", "region/switchover_supported"}
CLIENT = {"drill/client", "drill/judge", "drill/beside", "drill/replay", "drill/zone_down", "region/come_back"}


def called(run):
    return {entry for _, entry, _ in run.called}


@pytest.fixture
def failover(tmp_path, regions, ssh):
    """A function that runs dr_failover.yml to east, with real planning, detaching and promotion of its replicas."""
    east, docker = regions.east, tmp_path / "bin/docker"
    Stub(docker, app_instance("app_cp_2", east.env("cp")))
    stage = Stage(tmp_path / "stage", PATH=f"{docker.parent}:{os.environ['PATH']}")
    use_real_tasks(stage, "region", "plan", "observe", "promote")
    detach = [
        {
            "ansible.builtin.command": f"redis-cli -e -p {node.port} --user tester --pass {PASSWORD} replicaof no one",
            "when": f"'{name}' not in redis_node_without",
            "run_once": True,
        }
        for name, node in east.nodes.items()
    ]
    stage._role("redis_node", "promote", *detach)
    for node in east.nodes.values():
        node.client().config_set("replica-serve-stale-data", "yes")  # as role redis_node configures it
    return lambda *options, **more: stage.run(
        "dr_failover", *options, to="east", confirm="east", ansible_port=ssh, **more
    )


@pytest.mark.long
def test_the_suggested_option_completes_a_failover_with_a_long_dead_primary(regions, failover):
    west, east, reason = regions.west, regions.east, "-h says $HOME is full"
    assert west.run("serve", "cp").write("k", "acknowledged").status == 200
    for name, node in west.nodes.items():
        node.client().set("holdfast:heartbeat", int(time.time() - (2 * 86_400 if name == "db_g2" else 0)) * 1000)
    regions.in_step()
    west.stop()

    refused = failover(accept_data_loss="3d")
    assert refused.code == 2 and not called(refused) & SWITCHING, refused.output
    assert refused.records[0]["failed_phase"] == "phase 2 Preflight"
    [option] = set(re.findall(r"-e (\w+=\S+)", refused.output))
    done = failover("-e", option, reason=reason)
    assert done.code == 0 and called(done) > {"dns_failover/check_point", "dns_failover/point", "drill/client"}, (
        done.output
    )
    assert [east.nodes[name].client().role()[0] for name in NAMES] == [b"master", b"slave", b"master"]
    assert east.guard("db_g1")["reason"] == reason
    app = east.run("serve", "cp")
    assert wait_for("east serves", lambda: app.read("k").json.get("value")) == "acknowledged"


@pytest.mark.long
def test_a_mistyped_node_is_refused_before_the_dns_switch(failover):
    refused = failover("-e", "without=db-g2")
    assert refused.code == 2 and "db-g2" in refused.output and not called(refused) & SWITCHING, refused.output


@pytest.fixture(scope="module")
def stage(tmp_path_factory):
    made = Stage(tmp_path_factory.mktemp("stage"))
    use_real_tasks(made, "drill", "credentials", "route")
    return made


@pytest.fixture
def credentials(tmp_path):
    files = {"drill_authorization_file": tmp_path / "token", "drill_ca_file": tmp_path / "ca.pem"}
    for path in files.values():
        path.write_text("something\n")
    return {name: str(path) for name, path in files.items()}


@pytest.mark.parametrize("runbook", ["dr_failover", "dr_failback", "open_region"])
def test_dns_is_checked_in_preflight(runbook):
    """test_dns_update_role.py has the check itself; test_runbook_gate.py shows that a failed Preflight ends the run."""
    assert "dns_failover/check_point" in [
        entry for play in plays(runbook) if phase_of(play) == "2 Preflight" for entry in entries(play)
    ]


@pytest.mark.parametrize(
    ("runbook", "switch"), [("dr_failover", "promote"), pytest.param("open_region", "open", marks=pytest.mark.long)]
)
def test_an_outage_runbook_without_the_token_ends_as_switched_not_verified(stage, credentials, runbook, switch):
    os.remove(credentials["drill_authorization_file"])
    done = stage.run(runbook, **credentials)
    assert done.code == 0 and f"region/{switch}" in called(done) and "drill/client" not in called(done), done.output
    assert done.output.index(credentials["drill_authorization_file"]) < done.output.index("3 Confirm"), (
        "must warn before Confirm"
    )
    [record] = done.records
    assert record["facts"]["outcome"] == "switched, not verified" in done.output.partition("Verdict:")[2], done.output
    assert drill.parse(record, record["run"]).runbook == runbook, "the record must still parse as format 1"


@pytest.mark.parametrize("runbook", sorted(RUNBOOK_ARGUMENTS))
def test_every_runbook_that_acts_as_a_client_checks_its_credentials_in_preflight(runbook):
    used = [(phase_of(play), entry) for play in plays(runbook) for entry in entries(play)]
    assert (("2 Preflight", "drill/credentials") in used) == any(entry in CLIENT for _, entry in used)


@pytest.mark.parametrize(
    ("runbook", "lost"),
    [
        pytest.param("restore_node", "drill_authorization_file", marks=pytest.mark.long),
        ("dr_failback", "drill_ca_file"),
    ],
)
def test_other_runbooks_refuse_an_empty_credential_file_before_any_change(stage, credentials, runbook, lost):
    os.truncate(credentials[lost], 0)
    refused = stage.run(runbook, **credentials)
    assert refused.code == 2 and credentials[lost] in refused.output, refused.output
    assert all(entry.startswith("lock/") for entry in called(refused) - HOST_CHECKS), refused.output


@pytest.mark.long
def test_a_lost_token_does_not_block_the_rotation_that_replaces_it(stage, credentials):
    os.remove(credentials["drill_authorization_file"])
    done, refused = stage.runs("rotate_secrets", [credentials, credentials | {"rotation_selected_kinds": ["redis"]}])
    assert (done.code, refused.code) == (0, 2), done.output + refused.output


@pytest.fixture
def no_route():
    """Variables for an edge that drops connection attempts, because its listen queue is full."""
    with socket.create_server(("127.0.0.2", 0), backlog=0) as edge, socket.create_connection(edge.getsockname()):
        yield {
            "drill_edge_addresses": ["127.0.0.2"],
            "drill_edge_port": edge.getsockname()[1],
            "drill_resolvers": ["127.0.0.1"],
        }


def test_a_rollout_is_refused_without_a_route_to_the_edges(stage, credentials, no_route):
    refused = stage.run("deploy", **credentials, **no_route)
    assert refused.code == 2 and "127.0.0.2" in refused.output and "versions/look" not in called(refused), (
        refused.output
    )


@pytest.mark.long
def test_a_refused_connection_counts_as_a_working_route_to_the_edges(stage, credentials, no_route):
    done = stage.run("deploy", **credentials, **no_route | {"drill_edge_addresses": ["127.0.0.2", "127.0.0.3"]})
    assert done.code == 0, done.output


@pytest.mark.long
def test_without_a_route_a_failback_warns_first_and_skips_the_client_test(tmp_path, credentials, no_route):
    stage = Stage(tmp_path / "stage")
    use_real_tasks(stage, "drill", "credentials", "route", "client")
    done = stage.run("dr_failback", **credentials, **no_route)
    assert done.code == 0 and done.output.index("127.0.0.2") < done.output.index("3 Confirm"), done.output
    assert done.records[0]["facts"]["outcome"] == "not verified as a client"
    assert "safeguards/any_serving" in {entry for _, entry, _ in done.called}


@pytest.mark.long
@pytest.mark.parametrize("owner", ["west", "east"])
def test_an_automatic_drill_passes_only_if_every_host_is_promoted_and_otherwise_shows_the_agents_reason(
    tmp_path, credentials, ssh, owner
):
    """Fails over to east. `owner` is the region in the guard of db_g2, which is on the second host."""
    rules = {
        LIST_RUNNING: "edge app_cp_1 app_ap_1",
        "exec db_g1 * hget holdfast:guard region": "east",
        "exec db_g2 * hget holdfast:guard region": owner,
        "exec app_cp_1 holdfast region *": '{"state": "armed", "claimable": true, "reason": "AGENTS_REASON"}',
    }
    Stub(tmp_path / "docker", rules)
    stage = Stage(tmp_path / "stage", PATH=f"{tmp_path}:{os.environ['PATH']}")
    use_real_tasks(stage, "region", "auto", "taken_over", "no_takeover")
    use_real_tasks(stage, "drill", "credentials", "route")
    options = {"drill": True, "fault": "power", "by": "agents", "drills_allowed": True, "region_takeover_seconds": 1}
    done = stage.run("dr_failover", to="east", confirm="east", ansible_port=ssh, **options, **credentials)
    outcome = done.code, done.records[0]["failed_phase"], "AGENTS_REASON" in done.output
    assert outcome == ((0, None, False) if owner == "east" else (2, "phase 5 Switch", True)), done.output
