"""runbooks/zone_drill.yml with its real roles and an inventory from `init`.

Each zone is a node, app instances and HAProxy on loopback.
"""

import json
import os
import shlex
import subprocess
from pathlib import Path

import pytest
from holdfast_cli.deploy import init
from holdfast_ops.runbook import guardian

from tests.support import ROOT
from tests.support.containers import CLUSTER_LOGIN, app_instance, redis_cli
from tests.support.host_variables import add_vault
from tests.support.init_arguments import arguments
from tests.support.loaded_ansible import playbook
from tests.support.local_servers import free_port
from tests.support.plays import HERE
from tests.support.programs import write_program
from tests.support.service.cluster import TOKENS, Cluster, program
from tests.support.service.pki import authority, certificate
from tests.support.stubs import Stub
from tests.support.waiting import wait_for

pytestmark = pytest.mark.long
PATH = f"{ROOT}/.venv/bin:{os.environ['PATH']}"
NUMBERS = (1, 2, 3)
POWER = Path(__file__).with_name("zone_power.sh")


class Sites:
    def __init__(self, place, cluster):
        self.place, ports = place, {"cp": free_port(), "ap": free_port()}
        leaf = certificate(place, authority(place, "ca"), "edge", ",".join(f"IP:127.0.0.{n}" for n in NUMBERS))
        (place / "edge.pem").write_text("".join(part.read_text() for part in leaf))
        (place / "token").write_text(TOKENS["boss"])
        write_program(place / "power", POWER.read_text())
        docker = Stub(place / "docker", app_instance("app_cp_1", cluster.env("cp")))
        for name, node in cluster.nodes.items():
            docker.add({f"exec {name} redis-cli *": redis_cli(node.port, *CLUSTER_LOGIN)})
        settings = [f"{name}={value}" for name, value in cluster.env("cp").items()]
        write_program(place / "holdfast", f'#!/bin/sh\nexec env {shlex.join([*settings, *program(None)])} "$@"\n')
        for n in NUMBERS:
            config = [
                "global",
                "maxconn 500",
                "defaults",
                "timeout connect 5s",
                "timeout client 60s",
                "timeout server 60s",
            ]
            cluster.run("replicate", "ap", f"db_g{n}", DATA_FORMAT="2")
            for mode, port in ports.items():
                app = cluster.run("serve", mode, f"db_g{n}", DATA_FORMAT="2", ZONE=str(n), NETWORK_TIMEOUT_SEC="2")
                wait_for("ready", app.ready)
                config += [
                    f"listen {mode}",
                    f"bind 127.0.0.{n}:{port} ssl crt edge.pem",
                    f"server app 127.0.0.1:{app.port}",
                ]
            (place / f"h{n}.cfg").write_text("\n".join([*config, ""]))
            (place / f"h{n}.node").write_text(str(cluster.nodes[f"db_g{n}"].process.pid))
        hosts = [f"h{n},192.0.2.{n},lab,{n}" for n in NUMBERS]
        init.main(arguments(place / "prod", hosts, stretched="80", backups="sftp:backup@localhost:/srv"), "init")
        (place / "prod/hosts.yml").write_text((place / "prod/hosts.yml").read_text().replace("192.0.2.", "127.0.0."))
        add_vault(place / "prod")
        variables = HERE | {
            "ansible_connection": "local",
            "production_state_dir": str(place),
            "monitoring_wanted": False,
            "drills_allowed": True,
            "edge_cp_port": ports["cp"],
            "edge_ap_port": ports["ap"],
            "upkeep_urls": "{{ drill_health_urls }}",
            "evidence_lock_file": f"{place}/{{{{ inventory_hostname }}}}.lock",
            "evidence_metrics_directory": f"{place}/metrics",
            "drill_ca_file": f"{place}/ca.crt",
            "drill_authorization_file": f"{place}/token",
            "drill_power_off_command": f"{place}/power off",
            "drill_power_on_command": f"{place}/power on",
        }
        (place / "prod/group_vars/all/here.yml").write_text(json.dumps(variables))

    def power(self, state, *numbers):
        for n in numbers:
            subprocess.run([self.place / "power", state, f"h{n}"], env={"PATH": PATH})

    def drill(self, *options, **more):
        """Return (exit code, output, latest record).

        Asserts that the run left every zone as it found it, and unlocked.
        """
        up = sorted(self.place.glob("h*.pid"))
        given = {
            "drill_zone": 1,
            "confirm": 1,
            "fault": "power",
            "drill_outage_seconds": 15,
            "reason": "on loopback",
        } | more
        command = [ROOT / "runbooks/zone_drill.yml", "-i", self.place / "prod", "-e", json.dumps(given), *options]
        done = playbook(*command, PATH=f"{self.place}:{PATH}", ANSIBLE_STRATEGY="mitogen_linear")
        output = (done.stdout + done.stderr)[-4000:]
        assert sorted(self.place.glob("h*.pid")) == up and not list(self.place.glob("h*.lock")), output
        record = max(self.place.glob("evidence/*/record.json"), default=None)
        return done.returncode, output, record and json.loads(record.read_text())


@pytest.fixture(scope="module")
def sites(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("cluster")) as cluster:
        made = Sites(tmp_path_factory.mktemp("sites"), cluster)
        made.power("on", *NUMBERS)
        yield made
        made.power("off", *NUMBERS)


def test_only_a_dry_run_works_unless_drills_are_allowed(sites):
    code, output, _ = sites.drill("--check", drills_allowed=False)
    assert code == 0 and "db_g2, db_g3" in output, output
    code, output, _ = sites.drill(drills_allowed=False)
    assert code == 2 and "drills_allowed: true" in output, output


def test_a_partition_is_refused_only_if_it_would_cut_ssh(sites, monkeypatch):
    monkeypatch.setenv("SSH_CONNECTION", "127.0.0.1 40000 127.0.0.1 22")
    code, output, _ = sites.drill("--check", fault="partition")
    assert code == 0, output
    relayed = {"ansible_host": "relayed", "address": "127.0.0.{{ zone }}", "public_address": "127.0.0.{{ zone }}"}
    code, output, _ = sites.drill("--check", fault="partition", **relayed)
    assert code == 2 and "-e fault=power" in output, output


def test_a_drill_passes_and_publishes_its_metrics(sites):
    code, output, record = sites.drill()
    assert (code, record["verdict"]) == (0, "passed"), output
    assert (record["drill"], record["fault"]["zone"], record["facts"]["has_standby"]) == (True, "1", False)
    assert (
        'last_success_timestamp_seconds{runbook="zone_drill"}'
        in (sites.place / "metrics/holdfast_drills.prom").read_text()
    )


def test_a_failed_drill_brings_the_zone_back(sites):
    code, output, record = sites.drill(evidence_targets={"rto_seconds": 0.001, "rpo_seconds": 300})
    assert (code, record["verdict"], record["failed_phase"]) == (
        2,
        "failed",
        "phase 6 Verify",
    ) and "INCOMPLETE" not in output, output


def test_the_drill_is_refused_while_another_zone_is_down(sites):
    sites.power("off", 3)
    try:
        code, output, record = sites.drill()
    finally:
        sites.power("on", 3)
    assert (code, record["failed_phase"], record["fault"]) == (2, "phase 2 Preflight", None) and "db_g3" in output, (
        output
    )
    assert "probe.jsonl" not in output


def test_a_drill_that_ansible_runner_cancels_brings_the_zone_back(sites, tmp_path):
    (tmp_path / "env").mkdir()
    given = {"drill": True, "drill_zone": 1, "fault": "power", "drill_outage_seconds": 600, "reason": "on loopback"}
    (tmp_path / "env/extravars").write_text(json.dumps(given))
    where = [f"--project-dir={ROOT}", f"--inventory={sites.place}/prod", "--playbook=runbooks/zone_drill.yml"]
    env = {"PATH": f"{sites.place}:{PATH}", "LC_ALL": "C.UTF-8", "HOME": str(tmp_path)}
    powered = sites.place / "h1.pid"
    with subprocess.Popen(["ansible-runner", "run", tmp_path, *where], env=env, stdin=subprocess.DEVNULL) as runner:
        try:
            wait_for("the fault", lambda: runner.poll() is not None or not powered.exists(), 300)
            assert runner.poll() is None
        finally:
            runner.terminate()
    run = max(sites.place.glob("evidence/*-zone_drill"))
    wait_for("the rollback", lambda: not guardian.guardian_pid(run), 300)
    assert "INCOMPLETE" not in (run / guardian.LOG).read_text()
    assert powered.exists()
    assert not list(sites.place.glob("h*.lock"))
