"""bin/lab's error messages and its parsing of playbook output. Needs no containers."""

import io
import os
import subprocess
import sys
from pathlib import Path

import pytest
from holdfast_cli import playbook, progress, smoke_test
from holdfast_cli.lab import delay, edges, hosts, machine, main, rollout
from holdfast_ops import paths

from tests.support import ROOT, loaded_ansible
from tests.support.stubs import Reply, Stub


@pytest.fixture
def state(tmp_path, monkeypatch):
    """A temporary `.lab` state directory."""
    monkeypatch.delenv("HOLDFAST_CONTROL_IMAGE", raising=False)
    for name, value in {
        "STATE": tmp_path,
        "SECRETS": tmp_path / "secrets",
        "TOKENS": tmp_path / "tokens",
        "PKI": tmp_path / "pki",
        "LOGS": tmp_path / "log",
    }.items():
        monkeypatch.setattr(paths, name, value)
    return tmp_path


def test_an_unknown_command_suggests_a_fix(capsys):
    assert main.main(["bring-up"], "usage") == 2
    assert "Fix:" in capsys.readouterr().out


def test_running_without_root_suggests_sudo(monkeypatch, capsys):
    monkeypatch.setattr(os, "geteuid", lambda: 1000)
    assert main.main([], "usage") == 1
    assert capsys.readouterr().out.endswith("\nFix:   sudo bin/lab\n")


def test_low_disk_space_is_refused(monkeypatch, capsys):
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.setattr(
        machine.shutil, "disk_usage", lambda _: machine.shutil._ntuple_diskusage(10**12, 10**12, 287 * 10**6)
    )
    assert main.main([], "usage") == 1
    out = capsys.readouterr().out
    assert "0.3 GB free" in out and "Fix:" in out


@pytest.mark.parametrize("name", ["My Projects", "100%", "Anna's"])
def test_a_checkout_path_that_would_break_ssh_is_refused(monkeypatch, capsys, name):
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.setattr(paths, "OWNER", Path(f"/home/anna/{name}/holdfast"))
    assert main.main([], "usage") == 1
    out = capsys.readouterr().out
    assert f"/home/anna/{name}/holdfast, and the lab cannot work" in out and "Fix:   move the checkout" in out


def test_a_failing_command_reports_cause_fix_and_log(state, capsys):
    log = progress.Report("try", 1, state / "log")
    with pytest.raises(progress.Problem) as caught:
        with log.step("Install"):
            log.command(["sh", "-c", "echo E: Failed to fetch; exit 100"], cause="the mirror failed", fix="try again")
    log.fail(caught.value)
    out = capsys.readouterr().out
    assert "FAILED" in out and "Cause: the mirror failed: E: Failed to fetch\nFix:   try again" in out
    assert str(log.log_path) in out and "E: Failed to fetch" in log.log_path.read_text()


def test_sigterm_also_ends_the_child_process(tmp_path):
    script = "import pathlib, sys; from holdfast_cli.progress import Report; "
    script += (
        "Report('try', 1, pathlib.Path(sys.argv[1])).stream(['sh', '-c', 'echo $$; exec sleep 99'], lambda pid: "
        "print(pid, flush=True))"
    )
    process = subprocess.Popen(
        [sys.executable, "-c", script, tmp_path], cwd=ROOT / "cli", stdout=subprocess.PIPE, text=True
    )
    started = int(process.stdout.readline())
    process.terminate()
    assert process.wait(timeout=60) == 143
    with pytest.raises(ProcessLookupError):
        os.kill(started, 0)


def test_a_docker_startup_failure_points_to_dockerd_log(state, monkeypatch):
    monkeypatch.setattr(machine, "docker_is_running", lambda: False)
    monkeypatch.setattr(machine.shutil, "which", lambda _: "/usr/sbin/dockerd")
    monkeypatch.setattr(machine.Path, "is_dir", lambda _: False)
    monkeypatch.setattr(machine, "ENGINE_LOG", state / "dockerd.log")
    monkeypatch.setattr(machine, "ENGINE_PID", state / "dockerd.pid")
    monkeypatch.setattr(machine.time, "sleep", lambda _: None)
    monkeypatch.setattr(machine.subprocess, "Popen", lambda *_, **__: type("P", (), {"pid": 1})())
    with pytest.raises(progress.Problem, match="does not answer") as caught:
        machine.engine(progress.Report("try", 1, state / "log"))
    assert "dockerd.log" in caught.value.fix


def test_lab_of_another_checkout_is_left_alone(state, monkeypatch):
    monkeypatch.setattr(hosts, "owner", lambda: str(state))
    lab = hosts.Lab("172.30.77.0/24", "admin", [])
    for act in (lambda r: hosts.make(r, lab, "image"), lambda r: hosts.remove(r, any_owner=False)):
        with pytest.raises(progress.Problem, match=f"from {state}") as caught:
            act(progress.Report("try", 1, state / "log"))
        # the owner's directory is not a checkout
        assert "remove it: holdfast-deploy lab down (or bin/lab down --any" in caught.value.fix


def test_the_lab_of_a_deleted_checkout_is_removed(state, monkeypatch, host_programs):
    owners = [f"{state}/gone", ""]
    monkeypatch.setattr(hosts, "owner", lambda: owners.pop(0))
    monkeypatch.setattr(
        hosts, "docker", lambda *arguments: subprocess.run(["echo", *arguments], capture_output=True, text=True)
    )
    monkeypatch.setattr(hosts, "_make_key", lambda _: None)
    monkeypatch.setattr(hosts, "make_network", lambda *_: None)
    monkeypatch.setattr(paths, "KNOWN_HOSTS", state / "known")
    assert (
        hosts.make(progress.Report("try", 1, state / "log"), hosts.Lab("172.30.77.0/24", "admin", []), "image")
        == "running"
    )
    assert host_programs["docker"].called("rm -f -v *")


NOT_READY = Reply(stderr="not there yet", code=124)


@pytest.fixture
def host_programs(tmp_path, monkeypatch):
    """Stubs for `docker` and `ssh`, by name."""
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    docker = {"exec lab-a1 * systemctl start multi-user.target": "", "rm -f -v *": "", "network rm *": ""}
    return {"docker": Stub(tmp_path / "docker", docker), "ssh": Stub(tmp_path / "ssh", {"* admin@192.0.2.1 true": ""})}


def test_a_host_is_ready_once_it_has_booted_and_accepts_ssh(state, host_programs):
    lab = hosts.Lab("", "admin", [hosts.Host("lab-a1", "192.0.2.1", "a", "east", True)])
    docker, ssh = host_programs.values()
    ssh.add({"*": lambda _: NOT_READY if len(ssh.calls) <= 2 else None})
    calls = []
    for stub in (docker, ssh):
        stub.add({"*": calls.append})
    hosts._wait_until_usable(lab, lab.hosts[0])
    assert [call.program for call in calls] == ["docker", "ssh", "ssh", "ssh"]


@pytest.mark.parametrize(
    ("program", "cause"), [("docker", "has not started all its services"), ("ssh", "SSH to 192.0.2.1")]
)
def test_an_unusable_host_is_reported_with_a_fix(state, host_programs, monkeypatch, program, cause):
    monkeypatch.setattr(hosts, "SSH_SECONDS", 0)
    host_programs[program].add({"*": NOT_READY})
    lab = hosts.Lab("", "admin", [hosts.Host("lab-a1", "192.0.2.1", "a", "east", True)])
    with pytest.raises(progress.Problem, match=cause) as caught:
        hosts._wait_until_usable(lab, lab.hosts[0])
    assert (
        "lab-a1" in caught.value.cause
        and "docker exec lab-a1" in caught.value.fix
        and "not there yet" in caught.value.detail
    )


def test_a_missing_virtualenv_is_reported_with_a_fix(monkeypatch, tmp_path):
    monkeypatch.setattr(paths, "VENV", tmp_path)
    with pytest.raises(progress.Problem, match="no Python environment") as caught:
        hosts.read_inventory()
    assert "bin/lab" in caught.value.fix


@pytest.mark.parametrize("command", ["--help", "nonsense"])
def test_a_broken_pipe_exits_quietly(command):
    gone, output = os.pipe()
    os.close(gone)
    done = subprocess.run([f"{ROOT}/bin/lab", command], stdout=output, stderr=subprocess.PIPE)
    os.close(output)
    assert (done.returncode, done.stderr) == (141, b"")


@pytest.mark.parametrize(("regions_ms", "zones_ms"), [(80, 0), (80, 30), (40, 40)])
def test_the_links_delays_add_up_to_the_requested_round_trips(regions_ms, zones_ms):
    lab = hosts.Lab(
        "", "", [hosts.Host("", "", "", region, bool(region)) for region in ("east", "east", "west", "")], "east"
    )
    a, b, standby, operations = (delay.Delay(regions_ms, zones_ms).one_way_ms(lab, host) for host in lab.hosts)
    assert (2 * (a + standby), 2 * (a + b), operations) == (regions_ms, zones_ms, 0)


@pytest.mark.parametrize(
    "arguments", ["", "80", "--regions=-1", "--regions=1001", "--zones=far", "--regions=10 --zones=40ms"]
)
def test_an_impossible_delay_is_a_usage_error(arguments):
    assert subprocess.run([ROOT / "bin/lab", "delay", *arguments.split()], capture_output=True).returncode == 2


PLAYBOOK_OUTPUT = """
PLAY [Every host answers] ******
TASK [Read the host's facts] *****
fatal: [lab-b1]: UNREACHABLE! => {"changed": false, "msg": "no route"}
PLAY RECAP *****
lab-a1                     : ok=61   changed=21   unreachable=0    failed=0    skipped=1
lab-b1                     : ok=0    changed=0    unreachable=1    failed=0    skipped=0
"""


def test_watcher_reads_plays_changes_and_failed_hosts(state, capsys):
    log = progress.Report("try", 1, state / "log")
    with log.step("Run") as step:
        watcher = playbook.Watcher(step)
        for line in io.StringIO(PLAYBOOK_OUTPUT):
            watcher.line(line.rstrip("\n"))
    assert watcher.failed == ["lab-b1"] and watcher.changed == {"lab-a1": 21, "lab-b1": 0}
    assert len(watcher.errors) == 1 and "lab-b1" in watcher.errors[0] and "Read the host's facts" in watcher.errors[0]
    assert "Every host answers" in capsys.readouterr().out


def test_the_end_of_a_failed_tasks_output_is_shown():
    """A build's error is at the end of its log."""
    result = (
        '{"changed": false, "msg": "Building failed", "stderr": "#1 fine\\n'
        + "#2 fine\\n" * 50
        + 'E: Hash Sum mismatch"}'
    )
    shown = playbook.said(f"[lab-ops1]: FAILED! => {result}")
    assert shown.startswith("[lab-ops1]: FAILED! Building failed\n") and shown.endswith("E: Hash Sum mismatch")
    assert "#1 fine" not in shown
    assert playbook.said("[lab-a1]: FAILED! => {not json") == "[lab-a1]: FAILED! => {not json"


def test_a_failed_smoke_test_is_an_error(state, monkeypatch):
    monkeypatch.setattr(smoke_test, "SETTLE_SECONDS", 0.0)
    monkeypatch.setattr(smoke_test, "ask", lambda *_, **__: (503, {"error": {"code": "no_quorum"}}))
    lab = hosts.Lab("", "admin", [hosts.Host("lab-a1", "127.0.0.1", "a", "east", True)])
    with pytest.raises(progress.Problem, match="no_quorum"):
        edges.round_trip(lab)


def test_the_smoke_test_rejects_a_stale_value(state, monkeypatch):
    monkeypatch.setattr(smoke_test, "SETTLE_SECONDS", 0.0)
    monkeypatch.setattr(smoke_test, "ask", lambda *_, **__: (200, {"value": "an older one"}))
    lab = hosts.Lab("", "admin", [hosts.Host("lab-a1", "127.0.0.1", "a", "east", True)])
    with pytest.raises(progress.Problem, match="an older one"):
        edges.round_trip(lab)


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        (["-i", "inventories/nowhere"], "inventories/nowhere"),
        (["-i", "inventories/lab", "--limit", "lab-z9"], "lab-z9"),
    ],
)
def test_unknown_inventory_or_host_stops_the_playbook(arguments, expected):
    done = loaded_ansible.playbook("playbooks/site.yml", *arguments)
    assert done.returncode != 0 and expected in done.stdout + done.stderr


def test_a_rollout_batch_never_has_two_zones_of_one_region():
    def lab(*regions: str) -> hosts.Lab:
        return hosts.Lab("", "", [hosts.Host(str(n), "", "", region, bool(region)) for n, region in enumerate(regions)])

    assert rollout.batches(lab("east", "east", "east", "west", "")) == [1, 1, 2]
    assert rollout.batches(lab("east", "west", "east", "west")) == [2, 2]
    assert rollout.batches(lab("east", "east", "", "west", "west")) == [1, 2, 1]
