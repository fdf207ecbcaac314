"""The role's tasks that stop probes and remove their keys, against the real service behind a TLS proxy."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from holdfast.probe import schedule

from tests.support import ROOT
from tests.support.plays import run_play
from tests.support.programs import write_program
from tests.support.waiting import wait_for

# isort: split
from tests.support.local_servers import free_port
from tests.support.service.cluster import TOKENS, Cluster
from tests.support.service.pki import authority, certificate

HOLDFAST = ["env", f"PYTHONPATH={ROOT}/app/src", sys.executable, "-m", "holdfast"]
LATE_WRITE = Path(__file__).with_name("scripts") / "late_write.py"


class Site:
    def __init__(self, place, cluster):
        self.apps = {mode: cluster.run("serve", mode, DATA_FORMAT="2") for mode in ("cp", "ap")}
        self.node, self.place, self.urls = cluster.nodes["db_g1"].client(), place, {}
        leaf = certificate(place, authority(place, "ca"), "edge", "IP:127.0.0.1")
        (place / "edge.pem").write_text("".join(part.read_text() for part in leaf))
        (place / "bin").mkdir()
        for missing_on_macos in ("flock", "setsid"):
            write_program(place / "bin" / missing_on_macos, "#!/bin/sh\nexit 127\n")
        (place / "token").write_text(TOKENS["boss"])
        config = ["global", "maxconn 500", "defaults", "timeout connect 5s", "timeout client 60s", "timeout server 60s"]
        for mode, app in self.apps.items():
            wait_for("ready", app.ready)
            address = f"127.0.0.1:{free_port()}"
            self.urls[mode] = f"https://{address}"
            config += [f"listen {mode}", f"bind {address} ssl crt edge.pem", f"server app 127.0.0.1:{app.port}"]
        (place / "edge.cfg").write_text("\n".join([*config, ""]))

    def runs_with_keys(self):
        keys = [key.decode() for key in self.node.keys("[ca]p:__drill:*")]
        return {key.split(":")[2] for key in keys if self.apps[key[:2]].read(key[3:]).status != 404}

    def play(self, run, *entries, options=(), code=0, path="", **more):
        run.mkdir(exist_ok=True)
        variables = {
            "__drill_python": HOLDFAST,
            "drill_directory": str(run),
            "drill_urls": self.urls,
            "drill_ca_file": f"{self.place}/ca.crt",
            "drill_authorization_file": f"{self.place}/token",
        }
        tasks = [
            {"ansible.builtin.include_role": {"name": "drill", "tasks_from": entry}, "vars": variables | more}
            for entry in entries
        ]
        done = run_play(self.place, {"tasks": tasks}, *options, PATH=f"{path}{self.place}/bin:{os.environ['PATH']}")
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout

    def start_probe(self, run):
        run.mkdir()
        log, url = run / "probe.jsonl", f"http://127.0.0.1:{self.apps['cp'].port}"
        options = [f"--target=a={url}", f"--token-file={self.place}/token", "--duration=120", f"--out={log}"]
        process = subprocess.Popen([*HOLDFAST, "probe", "run", *options])
        (run / "probe.pid").write_text(str(process.pid))
        wait_for("a write", lambda: log.exists() and '"ok"' in log.read_text())
        return process


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("cluster")) as cluster:
        made = Site(tmp_path_factory.mktemp("site"), cluster)
        with subprocess.Popen(["haproxy", "-f", "edge.cfg"], cwd=made.place) as edge:
            yield made
            edge.kill()


def test_an_aborted_drill_removes_only_its_own_keys_and_a_failback_the_rest(site, tmp_path):
    with site.start_probe(tmp_path / "failover") as probe:
        probe.terminate()
    earlier = site.runs_with_keys()
    with site.start_probe(tmp_path / "aborted"):
        site.play(tmp_path / "aborted", "remove_keys", drill_remove_keys_of="run")
    assert earlier and site.runs_with_keys() == earlier
    assert "WARNING" not in site.play(tmp_path / "fail back", "remove_keys")
    assert not site.runs_with_keys()


@pytest.mark.long
def test_deferred_keys_stay_in_check_mode_and_without_credentials_or_a_route(site, tmp_path):
    run = tmp_path / "run"
    site.play(run, "client", drill_defer_key_removal=True)
    site.play(run, "remove_keys", options=["--check"])
    for obstacle in ({"drill_authorization_file": f"{tmp_path}/missing"}, {"__drill_cut_off": True}):
        assert "WARNING" in site.play(run, "remove_keys", **obstacle)
    assert site.runs_with_keys()
    site.play(run, "remove_keys")
    assert not site.runs_with_keys()


@pytest.mark.long
def test_a_rollback_removes_a_write_that_arrives_after_its_attempt_has_failed(site, tmp_path):
    program = [*HOLDFAST[:-2], str(LATE_WRITE), f"http://127.0.0.1:{site.apps['ap'].port}", f"{site.place}/token"]
    no_monitors = {"monitoring_asked": [], "monitoring_ca_file": "", "monitoring_password": ""}
    site.play(tmp_path, "rolled_back", __drill_python=program, **no_monitors)
    assert (tmp_path / "written_late").exists()
    assert not site.runs_with_keys()


@pytest.mark.long
def test_short_probes_leave_no_keys(site, tmp_path):
    site.play(
        tmp_path, "client", "judge", "times", "timed", drill_zones=[{"zone": "a"} | site.urls], drill_judge_seconds=5
    )
    assert len(list(tmp_path.glob("*.jsonl"))) == 3 and not site.runs_with_keys()


def test_a_probe_that_does_not_stop_fails_the_drill(site, tmp_path):
    write_program(tmp_path / "seq", "#!/bin/sh\necho 1\n")  # shortens the wait
    with subprocess.Popen(
        ["sh", "-c", "trap '' USR1; echo; read -r _"], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as stuck:
        stuck.stdout.readline()
        (tmp_path / "probe.pid").write_text(str(stuck.pid))
        assert f"kill -KILL {stuck.pid}" in site.play(tmp_path, "end", code=2, path=f"{tmp_path}:")
    assert (tmp_path / "probe.pid").exists()


def test_the_probe_does_without_linuxs_scheduler_calls(monkeypatch):
    monkeypatch.delattr(os, "sched_setscheduler")
    assert schedule.request_realtime() == schedule.NORMAL
